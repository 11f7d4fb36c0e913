"""Writes the Parquet and Arrow files of columnar.test.ts. Needs pyarrow, pandas, polars, fastparquet and duckdb."""

from datetime import date, datetime, time, timedelta
from decimal import Decimal
from pathlib import Path

import duckdb
import fastparquet
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq

HERE = Path(__file__).parent
ROWS = 40


def typed_table() -> pa.Table:
    """Every kind of column. The rows repeat, so that compression finds matches."""
    local = [datetime(2026, 7, 1, 8) + timedelta(microseconds=250 * row) for row in range(ROWS)]
    spans = [timedelta(seconds=1.5), timedelta(seconds=90)] * (ROWS // 2)
    pairs = {
        "y": pa.array([0, 1]),
        "x": pa.array([1.5, None]),
        "price": pa.array([Decimal("-2.50"), Decimal("1.25")]),
        "kind": pa.array(["sun", "rain"]).dictionary_encode(),
        "list": pa.array([[1, 2], [3, 4]]),
        "record": pa.array([{"v": [5.0], "span": spans[0]}, {"v": [6.0], "span": spans[1]}]),
        "day": pa.array([date(2026, 7, 1)] * 2),
        "clock": pa.array([time(8), time(8, 0, 30)]),
    }
    return pa.table(
        {name: pair.take([0, 1] * (ROWS // 2)) for name, pair in pairs.items()}
        | {
            "ns": pa.array(spans, pa.duration("ns")),
            "ms": pa.array(spans, pa.duration("ms")),
            "local": pa.array(local, pa.timestamp("ns")),
            "instant": pa.array(local, pa.timestamp("us", "UTC")),
        }
    )


def write_typed(table: pa.Table) -> None:
    pq.write_table(table, HERE / "lz4.parquet", compression="lz4", write_statistics=False)
    pq.write_table(table, HERE / "int96.parquet", use_deprecated_int96_timestamps=True, write_statistics=False)
    with pa.ipc.new_file(HERE / "lz4.arrow", table.schema, options=pa.ipc.IpcWriteOptions(compression="lz4")) as file:
        file.write_table(table)
    options = pa.ipc.IpcWriteOptions(compression="zstd")
    with pa.ipc.new_stream(HERE / "zstd.arrows", table.schema, options=options) as stream:
        stream.write_table(table, max_chunksize=30)
    pl.DataFrame(table).write_ipc(HERE / "polars.arrow")


def write_cases() -> None:
    pq.write_table(pa.table({"v": [[1, 2], [3, 4, 5, 6]], "y": [0, 1]}), HERE / "longer-lists.parquet")
    naive = pa.table({"local": [datetime(2026, 7, 1, 8)], "x": [1], "y": [0]})
    pq.write_table(naive, HERE / "spark.parquet", use_deprecated_int96_timestamps=True, store_schema=False)
    frame = pd.DataFrame({"x": [1.0, 2.0, 3.0], "y": [0, 1, 0]}, index=[7, 3, 5])
    fastparquet.write(str(HERE / "fastparquet.parquet"), frame, compression="LZ4")
    pq.write_metadata(naive.schema, HERE / "summary.parquet", [summary_of(HERE / "spark.parquet")], use_deprecated_int96_timestamps=True)
    duckdb.sql(
        "COPY (SELECT (3000000000 + 1000 * i)::UINTEGER AS x, 0 AS y FROM range(3) t(i)) "
        f"TO '{HERE / 'uint32.parquet'}' (PARQUET_VERSION V2)"
    )


def write_delta() -> None:
    schema = pa.schema({"id": pa.dictionary(pa.int32(), pa.string()), "x": pa.int64(), "y": pa.int64()})
    options = pa.ipc.IpcWriteOptions(emit_dictionary_deltas=True)
    with pa.ipc.new_stream(str(HERE / "delta.arrows"), schema, options=options) as writer:
        for row, ids in enumerate([["a"], ["a", "b"]]):
            column = pa.DictionaryArray.from_arrays(pa.array([row], pa.int32()), ids)
            writer.write_batch(pa.record_batch([column, [row], [0]], schema=schema))


def summary_of(path: Path) -> pq.FileMetaData:
    metadata = pq.read_metadata(path)
    metadata.set_file_path(path.name)
    return metadata


if __name__ == "__main__":
    write_typed(typed_table())
    write_cases()
    write_delta()
