// @ts-nocheck
// The names that can follow an @, and the members whom a text mentions with them.

/** A Chinese input method can write the wide sign. In a mail address, the sign follows a letter. */
export const AT = /(?<!\w)[@＠]/g;
const EVERYBODY = ["all", "所有人"];

const namesOf = (ui, uid) => [ui.personName(uid), ui.handleOf(uid), uid];

/** Return "all", or the uids of the mentioned members. The longest name counts, so "@Ann Lee" does
 * not mention Ann. */
export function mentionsIn(ui, text, members) {
  if (!members.length) return [];
  const names = members.flatMap(({ uid }) =>
    namesOf(ui, uid).map((name) => ({ uid, name: name.toLowerCase() })),
  );
  names.push(...EVERYBODY.map((name) => ({ uid: null, name })));
  const uids = text
    .toLowerCase()
    .split(AT)
    .slice(1)
    .flatMap((rest) => {
      const fitting = names.filter(
        ({ name }) => rest.startsWith(name) && !/^[\w-]/.test(rest.slice(name.length)),
      );
      const longest = Math.max(...fitting.map(({ name }) => name.length));
      return fitting.filter(({ name }) => name.length === longest).map(({ uid }) => uid);
    });
  return uids.includes(null) ? "all" : [...new Set(uids)];
}

/** Return a name that mentions only this member. */
export function mentionName(ui, uid, members) {
  const isClear = (name) => {
    const mentioned = mentionsIn(ui, `@${name}`, members);
    return mentioned.length === 1 && mentioned[0] === uid;
  };
  return namesOf(ui, uid).find(isClear) ?? uid;
}
