"""mtr's reports as a latency. The layouts follow ``ui/report.c`` of mtr; the numbers are made up."""

import json
from statistics import fmean, stdev

import pytest

from bench.errors import UsageError
from bench.network.measured import read_latency
from bench.network.traces import read_file

HEAD = "Start: 2025-03-04T10:00:00+0000\nHOST: db1          Loss%   Snt   Last   Avg  Best  Wrst StDev\n"
ON_THE_WAY = (
    "  1.|-- ???         100.0   100    0.0   0.0   0.0   0.0   0.0\n"
    "  2.|-- 192.0.2.7   40.0%   100    9.8  10.2   9.1 931.0   2.4\n    |  `|-- 192.0.2.8\n"
)
LAST = "  3.|-- db2 (192.0.2.20)  1.0%   100   41.7  42.3  41.0  88.5   4.9\n"
FIELDS = {"Loss%": 1.0, "Snt": 100, "Last": 41.7, "Avg": 42.3, "Best": 41.0, "Wrst": 88.5, "StDev": 4.9}


@pytest.mark.parametrize(
    "text",
    [
        HEAD + ON_THE_WAY + LAST,
        ON_THE_WAY + LAST,
        HEAD + LAST.replace(".|--", ". AS64496 "),
        "HOST: db1  Snt Loss% Best Wrst Avg StDev\n  1.|-- db2  100 1,0% 41,0 88,5 42,3 4,9\n",
        "Mtr_Version,Start_Time,Status,Host,Hop,Ip,Loss%,Snt, ,Last,Avg,Best,Wrst,StDev,\n"
        "MTR.0.95,1741082400,OK,db2,9,???,100.00,100,100,0.00,0.00,0.00,0.00,0.00\n"
        "MTR.0.95,1741082400,OK,db2,10,db2,1.00,100,1,41.70,42.30,41.00,88.50,4.90\n",
        json.dumps({"report": {"mtr": {}, "hubs": [{"host": "???"}, {"host": "db2", **FIELDS}]}}, indent=2),
    ],
)
def test_the_last_hop_keeps_its_statistics(tmp_path, text):
    (tmp_path / "mtr").write_text(text)
    latency = read_latency(tmp_path / "mtr")
    trips = [each.rtt * 1e3 for each in read_file(tmp_path / "mtr", "time").pings]
    assert 2 * fmean(latency.samples) / 1e6 == pytest.approx(42.3, rel=0.01)
    assert (max(latency.samples) + min(latency.samples)) / 1e6 == pytest.approx(88.5, rel=0.01)
    assert (min(trips), fmean(trips), max(trips)) == pytest.approx((41.0, 42.3, 88.5), abs=0.01)
    assert stdev(trips) == pytest.approx(4.9, rel=0.05)
    assert 1 - (1 - latency.loss) ** 2 == pytest.approx(0.01)


def test_a_report_of_winmtr_is_read(tmp_path):
    (tmp_path / "mtr").write_text(
        "|   WinMTR statistics   |\n|  Host  -   %  | Sent | Recv | Best | Avrg | Wrst | Last |\n|------|------|\n"
        "|  No response from host -  100 |  20 |  0 |  0 |  0 |  0 |  0 |\n"
        "|  db-2 -    1 |  100 |  99 |  10 |  12 |  50 |  11 |\n"
    )
    trips = [each.rtt * 1e3 for each in read_file(tmp_path / "mtr", "time").pings]
    assert (len(trips), min(trips), fmean(trips), max(trips)) == pytest.approx((99, 10, 12, 50), abs=0.01)


def test_json_that_is_nested_too_deeply_names_the_limit(tmp_path):
    (tmp_path / "mtr").write_text('{"report": {"hubs": ' + "[" * 400 + "]" * 400 + "}}")
    with pytest.raises(UsageError, match="100 levels"):
        read_latency(tmp_path / "mtr")


@pytest.mark.parametrize(
    ("last", "said"),
    [("  3.|-- ???   100.0   100    0.0   0.0   0.0   0.0   0.0\n", "never answered"), (LAST[:-14], "cut off")],
)
def test_an_earlier_hop_is_not_taken_for_the_destination(tmp_path, last, said):
    (tmp_path / "mtr").write_text(HEAD + ON_THE_WAY + last)
    with pytest.raises(UsageError, match=said):
        read_latency(tmp_path / "mtr")


@pytest.mark.parametrize("title", ["Loss%", "Snt", "Best", "Wrst", "StDev"])
def test_a_renamed_column_is_refused(tmp_path, title):
    header = "Mtr_Version,Start_Time,Status,Host,Hop,Ip,Loss%,Snt, ,Last,Avg,Best,Wrst,StDev,".replace(title, "Other")
    (tmp_path / "mtr").write_text(f"{header}\nMTR.0.95,1741082400,OK,db2,1,db2,1.00,100,1,41.7,42.3,41.0,88.5,4.9\n")
    with pytest.raises(UsageError, match=f"has no column {title}"):
        read_latency(tmp_path / "mtr")
