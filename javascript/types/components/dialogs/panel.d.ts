/**
 * @param {Context} ui
 * @param {number} seconds
 */
export function durationText(ui: Context, seconds: number): string;
/**
 * Return a function that gives `content` new children, and keeps the focus. The function waits
 * while a control is pressed, because a new control would not get the click.
 * @param {HTMLElement} content
 */
export function fillerOf(content: HTMLElement): (/** @type {Row[]} */ children: Row[]) => void;
/**
 * Show a dialog with the rows that `read(act)` returns. `act(work)` makes a listener that runs
 * `work`, shows a refusal, and reads again. An event about the group `id` reads again too.
 * @param {Context} ui
 * @param {string} title
 * @param {(act: Act) => (Row | Row[])[] | Promise<(Row | Row[])[]>} read
 */
export function showPanel(ui: Context, title: string, read: (act: Act) => (Row | Row[])[] | Promise<(Row | Row[])[]>, id?: string): void;
/** @import { Child } from "../../elements.js" */
/** @import { Context } from "../context.js" */
/**
 * Returns a listener that runs `work` with its control, and shows a refusal.
 * @typedef {(work: (control: HTMLInputElement, dialog: HTMLDialogElement) => unknown) =>
 *   (event: {target: HTMLInputElement}) => Promise<void>} Act
 */
/** @typedef {HTMLElement | false | null | undefined} Row */
/** @typedef {(event: {target: HTMLInputElement}) => unknown} Listener */
export const HOUR: 3600;
export const DAY: number;
export function timeText(ui: Context, time: number): string;
export function refusalOf(ui: Context, error: any): string;
export function button(ui: Context, name: string, onclick: Listener, kind?: string): HTMLButtonElement;
export function buttons(...children: Child[]): HTMLDivElement;
export function setting(ui: Context, text: string, control: HTMLElement): HTMLLabelElement;
export function choice<Value extends string | number>(id: string, values: Value[], chosen: Value, textOf: (value: Value) => string, onchange?: Listener): HTMLSelectElement;
/**
 * Returns a listener that runs `work` with its control, and shows a refusal.
 */
export type Act = (work: (control: HTMLInputElement, dialog: HTMLDialogElement) => unknown) => (event: {
    target: HTMLInputElement;
}) => Promise<void>;
export type Row = HTMLElement | false | null | undefined;
export type Listener = (event: {
    target: HTMLInputElement;
}) => unknown;
import type { Context } from "../context.js";
import type { Child } from "../../elements.js";
