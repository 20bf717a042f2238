package io.actd.testkit;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** A DNS server on the loopback interface whose only records are the SRV records of one service on {@code localhost}. */
public final class SrvServer implements AutoCloseable {
    private final DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final String service;
    private final List<Integer> ports;

    /**
     * Starts serving one record for each port.
     *
     * @param service the first label of the name, e.g. {@code _etcd-client}
     */
    public SrvServer(String service, List<Integer> ports) throws IOException {
        this.service = service;
        this.ports = ports;
        Thread.ofVirtual().start(this::serve);
    }

    /** Returns the value for {@code java.naming.provider.url}. */
    public String url() {
        return "dns://127.0.0.1:" + socket.getLocalPort();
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
        int end = 12;
        while (request[end] != 0) end += request[end] + 1;
        end += 5; // the name's last byte, type and class
        boolean known = new String(request, 13, request[12], StandardCharsets.US_ASCII).equals(service);
        var bytes = new ByteArrayOutputStream();
        var out = new DataOutputStream(bytes);
        out.write(request, 0, 2);
        out.writeShort(known ? 0x8180 : 0x8183);
        out.writeShort(1);
        out.writeShort(known ? ports.size() : 0);
        out.writeInt(0);
        out.write(request, 12, end - 12);
        for (int port : known ? ports : List.<Integer>of()) {
            out.writeShort(0xc00c); // a pointer to the queried name
            out.writeShort(33);
            out.writeShort(1);
            out.writeInt(60);
            out.writeShort(6 + 11);
            out.writeInt(0);
            out.writeShort(port);
            out.writeByte(9);
            out.writeBytes("localhost");
            out.writeByte(0);
        }
        return bytes.toByteArray();
    }

    @Override
    public void close() {
        socket.close();
    }
}
