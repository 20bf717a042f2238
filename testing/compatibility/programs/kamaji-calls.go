// The calls with which Kamaji's etcd driver creates and deletes a tenant. Kamaji itself is an operator that needs a Kubernetes cluster.
// imitates: internal/datastore/etcd.go of github.com/clastix/kamaji
// needs: go.etcd.io/etcd/client/v3@v3.7.1
package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	name   = "tenant" // of the user, the role and the certificate
	prefix = "/tenant/"
	pod    = prefix + "pods/default/web"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	admin := connect(clusterSpec())
	defer admin.Close()

	authenticates := must(admin.AuthStatus(ctx)).Enabled
	checkAbsent(ctx, admin)
	// Kamaji generates a password for every kind of datastore, and sends it although the user is to have none.
	must(admin.UserAddWithOptions(ctx, name, "generated", &clientv3.UserAddOptions{NoPassword: true}))
	must(admin.RoleAdd(ctx, name))
	must(admin.RoleGrantPermission(ctx, name, prefix, clientv3.GetPrefixRangeEnd(prefix), clientv3.PermissionType(clientv3.PermReadWrite)))
	must(admin.UserGrantRole(ctx, name, name))
	fmt.Println("passed: a tenant is created")

	fmt.Println("restart")
	fmt.Scanln()

	must(admin.RoleGet(ctx, name))
	check(slices.Contains(must(admin.UserGet(ctx, name)).Roles, name), "the user has lost its role")
	tenant := connect(tenantSpec())
	defer tenant.Close()
	must(tenant.Put(ctx, pod, "running"))
	if authenticates {
		_, err := tenant.Get(ctx, "/another/pods/default/web")
		check(errors.Is(err, rpctypes.ErrPermissionDenied), err)
		_, err = tenant.Authenticate(ctx, name, "generated")
		check(err != nil, "the password logs in")
	}
	fmt.Println("passed: uses its prefix after the restart (with TLS, by its certificate)")

	must(admin.RoleDelete(ctx, name))
	check(must(admin.Delete(ctx, prefix, clientv3.WithPrefix())).Deleted == 1, "the tenant's key was not deleted")
	must(admin.UserDelete(ctx, name))
	checkAbsent(ctx, admin)
	if authenticates {
		_, err := tenant.Put(ctx, pod, "running")
		check(errors.Is(err, rpctypes.ErrPermissionDenied), err)
	}
	fmt.Println("passed: and is deleted")
}

func connect(spec *clientv3.ConfigSpec) *clientv3.Client {
	return must(clientv3.New(*must(clientv3.NewClientConfig(spec, nil))))
}

// tenantSpec has the credentials of the tenant's API server, which is known by the CommonName of its certificate.
func tenantSpec() *clientv3.ConfigSpec {
	spec := clusterSpec()
	if spec.Auth != nil {
		path := filepath.Join(filepath.Dir(spec.Secure.Cert), name)
		spec.Auth, spec.Secure.Cert, spec.Secure.Key = nil, path+".crt", path+".key"
	}
	return spec
}

func checkAbsent(ctx context.Context, admin *clientv3.Client) {
	_, err := admin.UserGet(ctx, name)
	check(errors.Is(err, rpctypes.ErrUserNotFound), err)
	_, err = admin.RoleGet(ctx, name)
	check(errors.Is(err, rpctypes.ErrRoleNotFound), err)
}
