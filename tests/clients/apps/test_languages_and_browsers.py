"""Each language has each text, and the check for old browsers finds new features."""

import json
import re
import subprocess

import pytest
from helpers.repository import ROOT

pytestmark = pytest.mark.needs_node

TEXTS = ROOT / "javascript/src/components/texts"
READ = """
import { TEXTS } from "./chat.js";
import { INBOX_TEXTS } from "./inbox.js";
import { LIVE_TEXTS } from "./live.js";
import { loadLanguage, translationOf } from "./lookup.js";
const pairs = Object.entries({ ...TEXTS, ...INBOX_TEXTS, ...LIVE_TEXTS });
const column = (index) => Object.fromEntries(pairs.map(([name, pair]) => [name, pair[index]]));
const all = { en: column(0), zh: column(1) };
for (const code of ["ar", "de", "es", "fr", "ja", "pt", "ru"]) {
  await loadLanguage(code);
  all[code] = translationOf(code);
}
console.log(JSON.stringify(all));
"""
TOO_NEW = """
export const STYLE = `
.a { float: inline-end; text-wrap: balance; }
.b { float: right; float: inline-end; color: color-mix(in srgb, red, blue); }
.c:popover-open { color: red; & .d { color: blue; } }
`;
export const check = (untyped) => [
  URL.canParse("a"), AbortSignal.any([]), untyped.checkVisibility(), Object.groupBy([], String),
  new Set().union(new Set()), [1].findLast(Boolean), AbortSignal.timeout(1),
];
"""


def test_each_language_has_each_text_with_its_values():
    command = ["node", "--input-type=module", "--eval", READ]
    languages = json.loads(subprocess.check_output(command, cwd=TEXTS))
    english = languages.pop("en")
    for code, texts in languages.items():
        assert texts.keys() == english.keys(), f"translate the texts in texts/languages/{code}.js"
        for name, text in texts.items():
            forms = text if isinstance(text, dict) else {"other": text}
            wanted = set(re.findall(r"{\w+}", english[name]))
            assert set(re.findall(r"{\w+}", forms["other"])) == wanted, (code, name)
            for form in forms.values():
                assert form, (code, name)
                assert set(re.findall(r"{\w+}", form)) <= wanted, (code, name)


def test_the_check_for_old_browsers_names_each_new_feature(tmp_path):
    (tmp_path / "new.js").write_text(TOO_NEW)
    command = ["node", ROOT / "javascript/browsers.js", tmp_path]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert set(re.findall("lacks (.*)", done.stderr)) == {
        "float: inline-end", "text-wrap", "text-wrap: balance", ":popover-open", "nested rules",
        "URL.canParse", "AbortSignal.any", "checkVisibility", "Object.groupBy", "Set.union",
    }  # fmt: skip
