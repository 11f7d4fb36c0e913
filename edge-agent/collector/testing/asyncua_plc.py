"""An asyncua OPC UA test server on 127.0.0.1. Usage: asyncua_plc.py PORT DIR [shifted] [slow].

`shifted` registers the namespaces in reverse order; `slow` grants only one keep-alive a minute.
Reads one JSON command per line from stdin and replies with one JSON line. Exits when stdin closes.
"""

import asyncio
import json
import logging
import sys
from pathlib import Path
from typing import Any

from asyncua import Node, Server, ua
from asyncua.crypto.cert_gen import setup_self_signed_certificate
from asyncua.server.subscription_service import SubscriptionService
from cryptography.x509.oid import ExtendedKeyUsageOID

URI = "urn:plc"
POLICIES = ["NoSecurity", "Aes128Sha256RsaOaep_SignAndEncrypt", "Aes256Sha256RsaPss_Sign"]


class Plc:
    """Implements the stdin commands as methods. Node ids have the form ns=2;s=NAME."""

    def __init__(self, server: Server) -> None:
        self.server = server

    def node(self, name: str) -> Node:
        return self.server.get_node(ua.NodeId(name, 2))

    async def add(
        self, name: str, value: Any, type: str, declared: str | None = None, writable: bool = True
    ) -> None:
        node = await self.server.nodes.objects.add_variable_with_id(
            ua.NodeId(name, 2),
            ua.QualifiedName(name),
            ua.Variant(value, ua.VariantType[type]),
            datatype=ua.NodeId(getattr(ua.ObjectIds, declared or type)),
        )
        await node.set_writable(writable)

    async def set(self, name: str, values: list[Any], status: int = 0) -> None:
        """Sets the values one after the other, without a pause."""
        node = self.node(name)
        type = await node.read_data_type_as_variant_type()
        for value in values:
            data = ua.DataValue(ua.Variant(value, type), ua.StatusCode(status))
            await self.server.write_attribute_value(node.nodeid, data)

    async def get(self, name: str) -> str:
        """Returns a string, to preserve all digits of a 64-bit integer."""
        return str(await self.node(name).read_value())


async def create_server(port: int, folder: Path, is_shifted: bool) -> Server:
    server = Server()
    await server.init()
    server.set_endpoint(f"opc.tcp://127.0.0.1:{port}/plc")
    await server.set_application_uri(URI)
    server.set_security_policy([ua.SecurityPolicyType[name] for name in POLICIES])
    key, certificate = folder / "asyncua.pem", folder / "asyncua.der"
    uses = [ExtendedKeyUsageOID.SERVER_AUTH]
    await setup_self_signed_certificate(key, certificate, URI, "localhost", uses, {"commonName": "plc"})
    await server.load_certificate(str(certificate))
    await server.load_private_key(str(key))
    namespaces = [("urn:press", 6.0), ("urn:oven;1", 240.0)]
    for uri, value in reversed(namespaces) if is_shifted else namespaces:
        node_id = ua.NodeId(1001, await server.register_namespace(uri))
        variant = ua.Variant(value, ua.VariantType.Double)
        node = await server.nodes.objects.add_variable_with_id(node_id, ua.QualifiedName("value"), variant)
        await node.set_writable()
    return server


async def main(port: str, folder: str, *options: str) -> None:
    logging.disable(logging.CRITICAL)
    if "slow" in options:
        SubscriptionService._clamp_keep_alive_count = lambda _self, _requested: 240
    async with await create_server(int(port), Path(folder), "shifted" in options) as server:
        plc = Plc(server)
        print(json.dumps("ready"), flush=True)
        while line := await asyncio.to_thread(sys.stdin.readline):
            arguments = json.loads(line)
            print(json.dumps(await getattr(plc, arguments.pop("command"))(**arguments)), flush=True)


asyncio.run(main(*sys.argv[1:]))
