"""Reads Parquet files within the limits: a few kilobytes of one can stand for billions of rows."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from .. import limits


def read_table(path: Path, columns: Sequence[str] | None = None, *, rows: limits.Limit) -> Any:
    """The file as an Arrow table.

    Args:
        path: of the file.
        columns: those to read; None: all.
        rows: the limit on its number of rows.

    Raises:
        LimitExceeded: it has too many rows, or would take too much memory.
        pyarrow.ArrowInvalid: it is not Parquet, is damaged, or lacks a column.
        OSError: it cannot be read.
    """
    import pyarrow as pa
    import pyarrow.compute as pc
    import pyarrow.parquet as pq

    def check(size: int) -> None:
        if size > limits.TABLE_BYTES.most:
            raise limits.TABLE_BYTES.exceeded(f"{path} is too large after decompression")

    footer = pq.read_metadata(path)
    if footer.num_rows > rows.most:
        raise rows.exceeded(f"{path} has {footer.num_rows:,} rows")
    schema = footer.schema.to_arrow_schema()
    if missing := [name for name in columns or () if name not in schema.names]:
        raise pa.ArrowInvalid(f"there is no column {missing[0]}")
    size = 0
    for group in map(footer.row_group, range(footer.num_row_groups)):
        for place in range(group.num_columns):
            chunk = group.column(place)
            if columns is None or chunk.path_in_schema in columns:
                width = footer.schema.column(place).length or (4 if chunk.physical_type == "INT32" else 8)
                size += max(chunk.total_uncompressed_size, chunk.num_values * width)
    check(size)
    # A text that is repeated is stored once, so the footer does not say how much all its copies take.
    wanted = [field for field in schema if columns is None or field.name in columns]
    texts = [field.name for field in wanted if field.type in (pa.string(), pa.binary())]
    if texts:
        with pq.ParquetFile(path, read_dictionary=texts) as file:
            size = 0
            for column in file.read(columns=texts).columns:
                for part in column.chunks:
                    size += pc.sum(pc.binary_length(part.dictionary).take(part.indices)).as_py() or 0
        check(size)
    with pq.ParquetFile(path) as file:
        return file.read(columns=columns)
