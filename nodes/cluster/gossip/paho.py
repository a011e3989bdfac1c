"""Bounds and corrections for paho-mqtt, the protocol engine of aiomqtt.

The corrections override private methods, so ``pyproject.toml`` allows only the tested versions.
"""

import socket
import time
from typing import Any, override

from paho.mqtt.client import Client, _WebsocketWrapper
from paho.mqtt.enums import MQTTErrorCode
from websockets.frames import Frame, Opcode

_READ_BYTES = 16_384
"""Bytes per read: one TLS record."""
_READS_PER_TURN = 400
"""Reads per turn of the event loop: about 100 messages."""
_BYTES_PER_TURN = 128 * 1024
"""Bytes per turn of the event loop: 100 ordinary messages, or two of the largest."""
_UNSENT_MAX = 20_000
"""Maximum number of unsent packets for a broker that doesn't read: as many as Mosquitto queues for a subscriber in
the compose files.
"""
_LONG_FRAME = 127
"""Second byte of a WebSocket frame whose length follows in eight bytes (RFC 6455, 5.2)."""
_MASKED = 0x80


class BoundedPaho(Client):
    """paho's client on a given TCP connection, with bounded memory and bounded time per turn of the event loop."""

    tcp_socket: socket.socket
    """The TCP connection.

    paho gets a duplicate, so the connection can be ended from outside, and outlives paho's ``close``.
    """
    packet_bytes_max: int
    """Largest packet kept whole. The end of a longer packet is dropped on arrival. MQTT allows 256 MB."""
    login_code = 0
    """Return code of CONNACK. paho doesn't report code 1, an unacceptable protocol version."""
    heard_s = 0.0
    """When bytes last arrived, by ``time.monotonic``."""
    _reads_left = 0
    _bytes_left = 0

    @override
    def loop_read(self, max_packets: int = 1) -> MQTTErrorCode:
        """Read many packets.

        paho reads a single packet per turn, with which a busy node would fall behind the broker.
        """
        self._reads_left = _READS_PER_TURN
        self._bytes_left = _BYTES_PER_TURN
        code = MQTTErrorCode.MQTT_ERR_SUCCESS
        while not code and self._may_read():
            code = super().loop_read(max_packets)
            if self._in_messages or len(self._out_packet) > _UNSENT_MAX:  # paho keeps both without a limit
                raise ConnectionError("the broker sends with QoS 2, or doesn't read acknowledgements")
        return code

    def _may_read(self) -> bool:
        """Whether another read is allowed in this turn.

        Data already decrypted by TLS must be read now, because the socket doesn't become readable for such data.
        """
        sock: Any = self._sock
        has_share_left = self._reads_left > 0 and self._bytes_left > 0
        return has_share_left or (hasattr(sock, "pending") and sock.pending() > 0)

    @override
    def _sock_recv(self, bufsize: int) -> bytes:
        """Read from the socket within this turn's budget, and drop the end of an oversized packet.

        ``BlockingIOError`` tells paho that no more data is there for now.
        """
        if not self._may_read():
            raise BlockingIOError
        self._reads_left -= 1
        del self._in_packet["packet"][self.packet_bytes_max :]
        try:
            data = super()._sock_recv(min(bufsize, _READ_BYTES))
        except BlockingIOError:
            self._reads_left = 0
            raise
        self._bytes_left -= len(data)
        self.heard_s = self._last_bytes_received = time.monotonic()  # paho's keep-alive counts only whole packets
        return data

    @override
    def _handle_connack(self) -> MQTTErrorCode:
        self.login_code = int.from_bytes(self._in_packet["packet"][1:2])
        return super()._handle_connack()

    @override
    def _create_socket(self) -> Any:
        """Do the handshakes of TLS and WebSocket, in aiomqtt's thread.

        paho leaves the socket open if a handshake fails.
        """
        sock = self.tcp_socket.dup()
        sock.settimeout(self.connect_timeout)
        if self._ssl_context is not None:
            with sock:  # wrapping takes its descriptor
                sock = self._ssl_context.wrap_socket(sock, server_hostname=self.host)
        if self.transport != "websockets":
            return sock
        host = f"[{self.host}]" if ":" in self.host else self.host
        try:
            return _WebSocket(sock, host, self.port, self._ssl, self._websocket_path, None)
        except Exception as error:  # also IndexError and UnicodeDecodeError, for odd headers
            sock.close()
            raise ConnectionError("the WebSocket handshake has failed: check the port and path in --broker") from error


class _WebSocket(_WebsocketWrapper):
    """paho's WebSocket with bounded memory, valid pongs, and partial writes."""

    @override
    def _create_frame(self, opcode: int, data: bytearray, do_masking: int = 1) -> bytearray:
        """Mask every frame: a server closes the connection for paho's unmasked pongs (RFC 6455, 5.1)."""
        return bytearray(Frame(Opcode(opcode), data).serialize(mask=True))

    @override
    def _recv_impl(self, length: int) -> bytes:
        """Read from a frame, dropping the consumed part of a long frame, which paho would copy with every read."""
        frame = self._readbuffer
        read = self._payload_head
        if read and frame[1] & _MASKED:
            raise ConnectionError("a server must not mask its frames")
        if read and frame[1] == _LONG_FRAME:
            # Bytes 2 to 9 hold the payload's length. They and the consumed bytes are replaced by the length of the
            # rest.
            frame[2 : 10 + read] = (int.from_bytes(frame[2:10]) - read).to_bytes(8)
            self._payload_head = 0
        return super()._recv_impl(length)

    @override
    def _send_impl(self, data: bytes | bytearray) -> int:
        """Send data, and raise ``BlockingIOError`` after a partly sent frame.

        paho's wrapper would return 0, for which paho's client drops the packet from the queue.
        """
        if sent := super()._send_impl(data):
            return sent
        raise BlockingIOError
