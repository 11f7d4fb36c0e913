"""A pymodbus TCP server with units 1 and 2 on 127.0.0.1. Usage: plc.py PORT.

Each line of stdin is a JSON list with each unit's first two holding registers, or null to make reading them fail.
The reply lists each unit's coil 0 and holding register 2. Exits when stdin closes.
"""

import asyncio
import json
import sys

from pymodbus.datastore import ModbusSequentialDataBlock, ModbusServerContext, ModbusSlaveContext
from pymodbus.server import ModbusTcpServer

READ_COILS = 1
READ_HOLDING_REGISTERS = 3


class Unit(ModbusSlaveContext):
    def __init__(self) -> None:
        # The default data blocks are shared by all units.
        super().__init__(**{table: ModbusSequentialDataBlock.create() for table in ("di", "co", "ir", "hr")})
        self.is_readable = False

    def validate(self, fc_as_hex: int, address: int, count: int = 1) -> bool:
        return self.is_readable or fc_as_hex != READ_HOLDING_REGISTERS

    def exchange(self, words: list[int] | None) -> list[int]:
        self.is_readable = words is not None
        self.setValues(READ_HOLDING_REGISTERS, 0, words or [0, 0])
        return [int(self.getValues(READ_COILS, 0)[0]), self.getValues(READ_HOLDING_REGISTERS, 2)[0]]


async def main(port: str) -> None:
    units = [Unit(), Unit()]
    context = ModbusServerContext(dict(enumerate(units, 1)), single=False)
    await ModbusTcpServer(context, address=("127.0.0.1", int(port))).serve_forever(background=True)
    while line := await asyncio.to_thread(sys.stdin.readline):
        outputs = [unit.exchange(words) for unit, words in zip(units, json.loads(line), strict=True)]
        print(json.dumps(outputs), flush=True)


asyncio.run(main(*sys.argv[1:]))
