import { Cell } from "../api/cell";

const THEME_KEY = "skep.theme";
const system = matchMedia("(prefers-color-scheme: dark)");

/** "light", "dark" or "system". */
export const theme = new Cell(localStorage.getItem(THEME_KEY) ?? "system");
export const isDark = new Cell(false);

function apply(): void {
  localStorage.setItem(THEME_KEY, theme.value);
  document.documentElement.style.colorScheme = theme.value === "system" ? "" : theme.value;
  isDark.set(theme.value === "system" ? system.matches : theme.value === "dark");
}

theme.follow(apply);
system.addEventListener("change", apply);

/** A color of look/variables.css, for libraries that draw without CSS. */
export function colorOf(variable: string): string {
  const probe = document.body.appendChild(document.createElement("i"));
  probe.style.color = `var(${variable})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}
