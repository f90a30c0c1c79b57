// Checks that the scripts and styles in src/ use only what the oldest supported browsers have.
// MDN's data says what they have. esbuild lowers the syntax, so this looks at names.

import { dirname, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import data from "@mdn/browser-compat-data" with { type: "json" };
import * as css from "css-tree";
import ts from "typescript";

const HERE = dirname(fileURLToPath(import.meta.url));
const OLDEST = { safari: 16.4, safari_ios: 16.4, chrome: 111, chrome_android: 111 };
/** Newer features that the source may use, each with what an older browser does instead. */
const ALLOWED = {
  "light-dark()": "styles/sheets.js rewrites it",
  ":dir": "Chrome uses the rule with :host-context",
  "contain-intrinsic-inline-size": "only an element without any width stays narrow",
  "overflow-anchor": "the styles only switch it off",
  "field-sizing": "writing/growth.js sets the height",
  cursor: "a phone has no pointer",
  resize: "a phone has no handle to drag",
  ":-moz-progress-bar": "it stands in a rule of its own, for Firefox",
  ":-moz-range-thumb": "it stands in a rule of its own, for Firefox",
  ":-webkit-slider-thumb": "it stands in a rule of its own, which Firefox drops",
  "-webkit-touch-callout": "only an iPhone or iPad has that callout",
  "TouchEvent.touches": "a Mac sends no touch events",
  "TouchList.length": "a Mac sends no touch events",
  "Navigator.setAppBadge": "the client asks whether it exists",
  "Navigator.clearAppBadge": "the client asks whether it exists",
  ":host-context": "Safari uses the rule with :dir",
};
const STYLE = /^\s*(?:[.:#@*[a-z/][^]*?)\{[^{}]*[a-z-]+: [^{}]*;\s*\}/;

/** Return the first browser that lacks a feature, or undefined. */
function lacking(feature) {
  const has = (oldest) => (one) =>
    !one.flags &&
    !one.prefix &&
    !one.alternative_name &&
    !(parseFloat(one.version_removed) <= oldest) &&
    parseFloat(String(one.version_added).replace("≤", "")) <= oldest;
  const support = feature?.__compat?.support;
  const lacks = ([name, oldest]) => support?.[name] && ![support[name]].flat().some(has(oldest));
  return Object.entries(OLDEST).find(lacks)?.join(" ");
}

const OWNERS = { ...data.api, ...data.javascript.builtins };

/** Yield the name and the data of each feature that a node of a script uses. */
function* scriptFeatures(node, checker, program) {
  const isBuiltIn = (symbol) =>
    symbol?.declarations?.some((one) => program.isSourceFileDefaultLibrary(one.getSourceFile()));
  if (ts.isPropertyAccessExpression(node)) {
    const name = node.name.text;
    const type = checker.getNonNullableType(checker.getTypeAtLocation(node.expression));
    const symbol = checker.getPropertyOfType(checker.getApparentType(type), name);
    const holder = node.expression.getText();
    if (holder === "globalThis") return yield [name, OWNERS[name] ?? data.api.Window[name]];
    const fixed = OWNERS[holder]?.[`${name}_static`] ?? OWNERS[holder]?.[name];
    if (fixed) return yield [`${holder}.${name}`, fixed];
    if (isBuiltIn(symbol)) {
      const owners = [type.symbol?.name, symbol.declarations[0].parent.name?.text];
      const owner = owners
        .map((one) => one?.replace(/^Readonly/, ""))
        .find((one) => OWNERS[one]?.[name]);
      if (owner) return yield [`${owner}.${name}`, OWNERS[owner][name]];
    } else if (!(type.flags & ts.TypeFlags.Any) || !/[a-z][A-Z]/.test(name)) return;
    if (!ts.isCallExpression(node.parent) && !isBuiltIn(symbol)) return;
    // Without a known owner, a name counts only if it is too new wherever it occurs.
    const features = Object.values(OWNERS).flatMap((owner) => owner[name] ?? []);
    if (features.length && features.every(lacking)) yield [name, features[0]];
  } else if (ts.isIdentifier(node) && node.parent.name !== node) {
    const feature = OWNERS[node.text] ?? data.api.Window[node.text];
    if (feature && isBuiltIn(checker.getSymbolAtLocation(node))) yield [node.text, feature];
  } else if (ts.isPropertyAssignment(node) && node.name.text === "popover") {
    yield ["popover", data.html.global_attributes.popover];
  }
}

/** Return the name and the data of each feature that a style sheet uses. */
function styleFeatures(text) {
  const { properties, selectors, types, "at-rules": rules } = data.css;
  const functions = { ...types, ...types.color, ...types.image, ...types.gradient };
  const found = [];
  css.walk(css.parse(text, { parseCustomProperty: true }), function (node, item) {
    // A declaration right after one of the same property has that one as its fallback.
    if (node.property && item?.prev?.data.property?.replace("-webkit-", "") === node.property)
      return css.walk.skip;
    const { type, name, property, unit } = node;
    const outer = this.declaration?.property;
    if (type === "Declaration") found.push([property, properties[property]]);
    if (type === "Identifier") found.push([`${outer}: ${name}`, properties[outer]?.[name]]);
    if (type === "Function") found.push([`${name}()`, functions[name]]);
    if (type === "Dimension") found.push([unit, types.length[unit]]);
    if (type === "Atrule") found.push([`@${name}`, rules[name]]);
    if (type === "Feature") found.push([name, rules.media[name]]);
    if (type.startsWith("Pseudo")) found.push([`:${name}`, selectors[name]]);
    const isNested = (type === "Rule" && this.rule) || (type === "Raw" && node.value.includes("{"));
    if (isNested) found.push(["nested rules", selectors.nesting]);
  });
  return found;
}

/** Return the text of a template, with a number in place of each expression. */
const textOf = (node) =>
  ts.isTemplateExpression(node)
    ? [node.head, ...node.templateSpans.map((one) => one.literal)].map((one) => one.text).join("1")
    : node.text;

const folder = resolve(process.argv[2] ?? `${HERE}/src`);
const files = ts.sys.readDirectory(folder, [".js"]);
const program = ts.createProgram(files, {
  allowJs: true,
  strict: true,
  target: ts.ScriptTarget.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  types: [],
});
const checker = program.getTypeChecker();
for (const file of files) {
  const source = program.getSourceFile(file);
  const told = new Set();
  (function visit(node) {
    const isStyle = ts.isTemplateLiteral(node) && STYLE.test(textOf(node));
    const used = isStyle ? styleFeatures(textOf(node)) : scriptFeatures(node, checker, program);
    for (const [name, feature] of used) {
      const browser = lacking(feature);
      if (!browser || name.split(": ")[0] in ALLOWED || told.has(name)) continue;
      told.add(name);
      const { line } = source.getLineAndCharacterOfPosition(node.getStart());
      console.error(`${relative(folder, file)}:${line + 1}: ${browser} lacks ${name}`);
      process.exitCode = 1;
    }
    ts.forEachChild(node, visit);
  })(source);
}
