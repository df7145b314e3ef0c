import { useId, useMemo } from "preact/hooks";
import { State } from "../parts/State";
import { askForLogin } from "../secrets/RegistryLogins";
import { usePermissions } from "../users/permissions";
import { variablesOf } from "./dotEnv";
import type { EditorState } from "./editing";
import type { Names } from "./names";
import { applies, GROUPS, type Setting } from "./settings";

const ALWAYS_OPEN_GROUPS = 2;

interface Props {
  state: EditorState;
  names: Names;
  isUpdate: boolean;
  onType: (source: string, typed: string[]) => void;
}

const fieldOf = ({ shown }: EditorState, { flag }: Setting) => shown.fields?.find((field) => field.flag === flag) ?? {};

export function SpecForm(props: Props) {
  return (
    <div>
      {Object.entries(GROUPS).map(([title, settings], index) => (
        <Group key={title} title={title} settings={settings} isBasic={index < ALWAYS_OPEN_GROUPS} {...props} />
      ))}
    </div>
  );
}

function Group({ title, settings, isBasic, ...props }: Props & { title: string; settings: Setting[]; isBasic: boolean }) {
  const shown = settings.filter((setting) => applies(setting, props.state.shown.spec));
  const used = shown.filter((setting) => fieldOf(props.state, setting).values).length;
  const startsOpen = useMemo(() => isBasic || used > 0, []);
  if (shown.length === 0) return null;
  return (
    <details class="group" open={startsOpen}>
      <summary>
        {title}
        {!isBasic && used > 0 && <small>{used} set</small>}
      </summary>
      <div class="fields">
        {shown.map((setting) => (
          <SettingField key={setting.flag} setting={setting} {...props} />
        ))}
      </div>
    </details>
  );
}

function SettingField({ setting, state, names, isUpdate, onType }: Props & { setting: Setting }) {
  const id = useId();
  const isAdministrator = usePermissions().has("ADMINISTRATOR");
  const draft = state.drafts[setting.flag];
  const { values, default_value: unset = "", choices } = fieldOf(state, setting);
  // A limit of 0 means no limit, and is shown as an empty field.
  const typed = draft?.typed ?? values ?? [unset === "0" ? "" : unset];
  // A list has a row for each entry, and an empty one for the next.
  const rows = setting.isList && typed.at(-1) !== "" ? [...typed, ""] : typed;

  // A field would join the pasted lines into one entry.
  function paste(event: ClipboardEvent, row: number) {
    const text = event.clipboardData?.getData("text/plain") ?? "";
    if (!setting.isList || !/[\r\n]/.test(text.trim())) return;
    event.preventDefault();
    const entries = setting.flag === "--env" ? variablesOf(text) : text.trim().split(/\s*[\r\n]\s*/);
    const present = rows[row] ?? "";
    // After "NAME=", the lines are one value, such as a certificate.
    onType(setting.flag, present.endsWith("=") ? rows.with(row, present + text) : rows.toSpliced(row + 1, 0, ...entries).filter(Boolean));
  }

  function control(value: string, row: number) {
    const common = {
      id: `${id}-${row}`,
      value,
      disabled: setting.isFixed && isUpdate,
      "aria-label": row > 0 ? `${setting.label} ${row + 1}` : undefined,
      "aria-invalid": draft?.error !== undefined,
      "aria-describedby": draft?.error && `${id}-error`,
      onInput: (event: { currentTarget: { value: string } }) => onType(setting.flag, rows.with(row, event.currentTarget.value)),
    };
    if (choices)
      return (
        <select {...common}>
          {(unset ? choices : ["", ...choices]).map((option) => (
            <option key={option} value={option}>
              {option || "none"}
            </option>
          ))}
        </select>
      );
    if (setting.isCommand || value.includes("\n")) return <textarea {...common} rows={1} spellcheck={false} />;
    return (
      <input
        {...common}
        onPaste={(event) => paste(event, row)}
        placeholder={setting.example && `e.g. ${setting.example}`}
        list={setting.refersTo && `${id}-names`}
        spellcheck={false}
        autoComplete="off"
        autoCapitalize="none"
      />
    );
  }

  return (
    <div class={setting.isList || setting.isCommand || setting.flag === "--image" ? "field whole" : "field"}>
      <label for={`${id}-0`}>{setting.label}</label>
      {rows.map(control)}
      {setting.refersTo && (
        <datalist id={`${id}-names`}>
          {names[setting.refersTo].map(({ name }) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      )}
      {setting.flag === "--image" && isAdministrator && (
        <small>
          <button type="button" class="link" onClick={askForLogin}>
            Add a registry login
          </button>
        </small>
      )}
      {/memory|shm/.test(setting.flag) && /^[1-9]\d{0,5}$/.test(typed[0] ?? "") && (
        <small>
          <State tone="warning">
            Without a unit, this is {typed[0]} bytes. Did you mean {typed[0]}m?
          </State>
        </small>
      )}
      {draft?.error && (
        <small id={`${id}-error`}>
          <State tone="bad">{draft.error}</State>
        </small>
      )}
    </div>
  );
}
