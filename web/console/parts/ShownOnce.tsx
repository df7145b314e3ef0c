import { CopyButton } from "./Command";
import { State } from "./State";

/** A new secret, which the cluster cannot show again. */
export function ShownOnce({ what, secret }: { what: string; secret?: string }) {
  return secret ? (
    <div class="note good" role="status">
      <State tone="good">
        <b>Copy the {what} now.</b> It is not shown again.
      </State>
      <code>{secret}</code>
      <CopyButton text={secret} />
    </div>
  ) : null;
}
