"""Lists of words are read as people download and save them."""

import json

import pytest

from zmqim.commands import check
from zmqim.gateway.words.encodings import decoded
from zmqim.gateway.words.layouts import entries_in
from zmqim.gateway.words.word_file import WORD_WARNINGS_MAX, read_words
from zmqim.topology import find


def read(text):
    """Return the words, and the numbers of the lines with a warning."""
    warnings = []
    words = [one.word for one in entries_in(text, warnings.append)]
    return words, [int(one.split()[1]) for one in warnings]


WORDS = ["casino", "buy now", "赌博"]


@pytest.mark.parametrize(
    "between", [*"\n\r\u2028,;|\t\uff0c\uff1b\u3001", "\r\n", ", ", " | ", ",\r\n", "\n\ufeff"]
)
@pytest.mark.parametrize("form", ["{}", '"{}"', "'{}'"])
def test_the_usual_separators_and_line_ends_are_read(between, form):
    assert read("".join(form.format(one) + between for one in WORDS)) == (WORDS, [])


@pytest.mark.parametrize(
    ("text", "words", "lines"),
    [
        (json.dumps(WORDS), WORDS, []),
        (json.dumps({"words": ["!", *WORDS]}, indent=1), WORDS, [3]),
        ("a\nb\nwell, damn", ["a", "b", "well, damn"], [3]),
        ('a\n"well, damn"', ["a", "well, damn"], []),
        ("no pain, no gain", ["no pain, no gain"], [1]),
        ("win 1,000", ["win 1,000"], []),
        ("a, b", ["a", "b"], [1]),
        ("a\nb\nc,d,e,f,g", list("abcdefg"), []),
        ("a, b|tch, c", ["a", "b|tch", "c"], []),
        ("a,b,c\nallow: a, b", ["a", "b", "c", "a, b"], [2]),
        ("id;word;level\n1;a;high\n2;b;low", ["a", "b"], [1]),
        ("a\t1\nb\t2", ["a", "b"], [1]),
        ("ads,a\nads,b", ["a", "b"], [1]),
        ("a,b\nc,d", list("abcd"), [1]),
        ("a b c d e f g h", ["a b c d e f g h"], [1]),
        ("# note\ncasino*\n---", ["casino"], [2, 3]),
        ("*casino*\n*casino\ncasino.*", ["casino"] * 3, [1, 2, 3]),
        ("sex*\n赌博*\nbuy now*", ["sex", "赌博", "buy now"], [1, 2, 3]),
        ("as*\n*hit\n100*", ["as*", "*hit", "100*"], [1, 2, 3]),
        ('f***\nmother******\n"casino*"', ["f***", "mother******", "casino*"], []),
    ],
)
def test_a_line_with_two_readings_gets_a_warning(text, words, lines):
    assert read(text) == (words, lines)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_unicode_needs_no_warning(encoding):
    assert decoded("casino\r\n赌博\r\n".encode(encoding)) == ("casino\r\n赌博\r\n", "")


@pytest.mark.parametrize(
    ("encoding", "words"),
    [
        ("gbk", "刷单 诈骗"),
        ("gbk", "赌博"),
        ("big5", "賭博 詐騙 色情 六合彩"),
        ("shift_jis", "ばか カジノ 詐欺"),
        ("euc-kr", "바보 멍청이 도박 카지노 사기"),
        ("cp1251", "дурак казино"),
        ("cp1252", "Scheiße cabrón"),
    ],
)
def test_a_guessed_encoding_gets_a_warning_with_its_line(encoding, words):
    text = "\r\n".join(["casino", *words.split()])
    found, warning = decoded(text.encode(encoding))
    assert found == text
    assert warning.startswith(f"line 2 is not UTF-8, and reads '{words.split()[0]}'")


def test_damaged_utf_8_is_not_taken_for_another_encoding():
    with pytest.raises(ValueError, match="line 3 is not UTF-8"):
        decoded("赌博\n诈骗\n刷".encode()[:-1])


def test_check_counts_the_words_and_shows_the_first_warnings(tmp_path, capsys):
    file, topology = tmp_path / "words", tmp_path / "t.toml"
    file.write_text("one\nONE\n🖕\n" + "-\n" * (WORD_WARNINGS_MAX + 2))
    text = find("quickstart").read_text()
    topology.write_text(f'{text}\n[public]\nwords_file = "{file}"\n')
    arguments = {"TOPOLOGY": str(topology), "--host": None, "--data": str(tmp_path)}
    assert check.run(arguments | {"--json": False}) == 0
    printed = capsys.readouterr().out
    assert f"Read 2 words from {file}.\nWarning: in the words of {file}, line 4 has" in printed
    assert "have 2 more warnings" in printed
    check.run(arguments | {"--json": True})
    facts = json.loads(capsys.readouterr().out)
    assert (facts["words"], facts["warnings"]) == (2, [])
    assert set(read_words(str(file)).warnings) <= set(facts["notes"])
