"""A pymodbus TCP server with units 1 and 2 on 127.0.0.1. Usage: plc.py PORT.

Each line of stdin is a JSON list with each unit's first two holding registers, or null to make reading them fail.
The reply lists each unit's coil 0 and holding register 2. Exits when stdin closes.
"""

import asyncio
import json
import sys

from pymodbus.constants import ExcCodes
from pymodbus.server import ModbusTcpServer
from pymodbus.simulator import DataType, SimData, SimDevice

READ_COILS = 1
READ_HOLDING_REGISTERS = 3
WRITE_REGISTERS = 16
UNITS = (1, 2)

readable: dict[int, bool] = {}


def create_unit(unit: int) -> SimDevice:
    async def check(function: int, *_: object) -> ExcCodes | None:
        return ExcCodes.ILLEGAL_ADDRESS if function == READ_HOLDING_REGISTERS and not readable.get(unit) else None

    bits = SimData(0, values=[False] * 16, datatype=DataType.BITS)
    words = SimData(0, count=3, datatype=DataType.REGISTERS)
    return SimDevice(unit, ([bits], [bits], [words], [words]), action=check)


async def exchange(server: ModbusTcpServer, unit: int, words: list[int] | None) -> list[int]:
    readable[unit] = words is not None
    await server.async_setValues(unit, WRITE_REGISTERS, 0, words or [0, 0])
    [coil] = await server.async_getValues(unit, READ_COILS, 0)
    # Read with WRITE_REGISTERS, which selects the same registers. `check` may reject READ_HOLDING_REGISTERS.
    return [int(coil), *await server.async_getValues(unit, WRITE_REGISTERS, 2)]


async def main(port: str) -> None:
    server = ModbusTcpServer([create_unit(unit) for unit in UNITS], address=("127.0.0.1", int(port)))
    await server.serve_forever(background=True)
    while line := await asyncio.to_thread(sys.stdin.readline):
        outputs = [await exchange(server, unit, words) for unit, words in zip(UNITS, json.loads(line), strict=True)]
        print(json.dumps(outputs), flush=True)


asyncio.run(main(*sys.argv[1:]))
