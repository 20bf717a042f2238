package io.actd.testkit;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Lookup;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;

/**
 * A DNS server on the loopback interface whose only records are the SRV records of one service on {@code localhost}.
 */
public final class SrvServer implements AutoCloseable {
    private final DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final String service;
    private final List<Integer> ports;

    /**
     * Starts serving one record for each port, as dnsjava's default resolver until it is closed.
     *
     * @param service the first label of the name, e.g. {@code _etcd-client}
     */
    public SrvServer(String service, List<Integer> ports) throws IOException {
        this.service = service;
        this.ports = ports;
        Lookup.setDefaultResolver(new SimpleResolver((InetSocketAddress) socket.getLocalSocketAddress()));
        Thread.ofVirtual().start(this::serve);
    }

    private void serve() {
        try {
            while (true) {
                var request = new DatagramPacket(new byte[512], 512);
                socket.receive(request);
                byte[] response = response(Arrays.copyOf(request.getData(), request.getLength()));
                socket.send(new DatagramPacket(response, response.length, request.getSocketAddress()));
            }
        } catch (IOException e) {
            // closed
        }
    }

    private byte[] response(byte[] request) throws IOException {
        var message = new Message(request);
        var name = message.getQuestion().getName();
        message.getHeader().setFlag(Flags.QR);
        for (int port : name.getLabelString(0).equals(service) ? ports : List.<Integer>of()) {
            message.addRecord(
                    new SRVRecord(name, DClass.IN, 0, 0, 0, port, Name.fromString("localhost.")), Section.ANSWER);
        }
        return message.toWire();
    }

    @Override
    public void close() {
        Lookup.refreshDefault();
        socket.close();
    }
}
