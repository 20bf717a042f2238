// The Rust client.
// needs: etcd-client@0.21.1 --features tls
// needs: tokio@1 --features full
use etcd_client::*;
use std::{env::var, fs::read, time::Duration};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let urls: Vec<String> = var("ETCDCTL_ENDPOINTS")?.split(',').map(String::from).collect();
    let mut options = ConnectOptions::new().with_timeout(Duration::from_secs(30));
    if let Ok(user) = var("ETCDCTL_USER") {
        let identity = Identity::from_pem(read(var("ETCDCTL_CERT")?)?, read(var("ETCDCTL_KEY")?)?);
        let authority = Certificate::from_pem(read(var("ETCDCTL_CACERT")?)?);
        options = options
            .with_tls(TlsOptions::new().ca_certificate(authority).identity(identity))
            .with_user(user, var("ETCDCTL_PASSWORD")?)
            .with_auto_token_refresh(true);
    }
    let mut client = Client::connect(&urls, Some(options)).await?;

    client.put("a/1", "one", None).await?;
    client.put("a/2", "two", None).await?;
    let list = client.get("a/", Some(GetOptions::new().with_prefix().with_limit(1))).await?;
    assert!(list.count() == 2 && list.more() && list.kvs()[0].value() == b"one");
    let txn = Txn::new()
        .when([Compare::value("a/1", CompareOp::Equal, "one")])
        .and_then([TxnOp::put("a/1", "uno", None)]);
    assert!(client.txn(txn).await?.succeeded());
    println!("passed: KV, transactions");

    let mut watch = client.watch("w/", Some(WatchOptions::new().with_prefix())).await?;
    assert!(watch.message().await?.is_some_and(|answer| answer.created()));
    client.put("w/1", "seen", None).await?;
    assert_eq!(watch.message().await?.unwrap().events()[0].kv().unwrap().value(), b"seen");
    println!("passed: watch");

    let lease = client.lease_grant(600, None).await?.id();
    let lock = client.lock("job", Some(LockOptions::new().with_lease(lease))).await?;
    let campaign = client.campaign("leader", "first", lease).await?;

    println!("restart");
    std::io::stdin().read_line(&mut String::new())?;

    // This client does not retry, so its first requests may fail on connections that the restart has closed.
    let mut tries = 0;
    while let Err(error) = client.get("a/1", None).await {
        tries += 1;
        if tries == 100 {
            return Err(error.into());
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let (mut keeper, mut alive) = client.lease_keep_alive(lease).await?;
    keeper.keep_alive().await?;
    assert_eq!(alive.message().await?.unwrap().ttl(), 600);
    assert_eq!(client.get(lock.key(), None).await?.count(), 1);
    client.unlock(lock.key()).await?;
    client.lock("job", None).await?;
    assert_eq!(client.leader("leader").await?.kv().unwrap().value(), b"first");
    client.resign(Some(ResignOptions::new().with_leader(campaign.leader().unwrap().clone()))).await?;
    println!("passed: lease, lock and election outlive the restart");
    assert_eq!(client.member_list().await?.members().len(), urls.len());
    println!("passed: members");
    Ok(())
}
