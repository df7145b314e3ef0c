import { useEffect, useState } from "preact/hooks";
import { messageOf } from "../api/errors";
import type { Watched } from "../api/watch";
import { announce } from "../frame/Announcement";
import { ask } from "../frame/Dialog";
import { useAction } from "../parts/action";
import { FileButton } from "../parts/Files";
import { Search } from "../parts/Form";
import { ErrorNote, Pending, State } from "../parts/State";
import { Table } from "../parts/Table";
import { Ago } from "../parts/Time";
import type { InTask } from "../tasks/TaskChoice";
import { bytes, NOTHING, outOf, visible } from "../text/format";
import { type Entry, normalPath } from "./listing";
import { download, listDirectory, upload } from "./transfer";

const MAX_ROWS = 500;

function useDirectory(taskId: string) {
  const [directory, setDirectory] = useState<Watched<Entry[]> & { path: string }>({ path: "/" });
  function open(path: string) {
    const opening = { path };
    const finish = (result: Watched<Entry[]>) => setDirectory((shown) => (shown === opening ? { path, ...result } : shown));
    setDirectory(opening);
    listDirectory(taskId, path).then(
      (response) => finish({ response }),
      (error: unknown) => finish({ error: `Cannot list ${path}: ${messageOf(error)}` }),
    );
  }
  useEffect(() => open("/"), []);
  return { ...directory, open };
}

export function FileBrowser({ taskId }: InTask) {
  const directory = useDirectory(taskId);
  const [typed, setTyped] = useState(directory.path);
  const transfer = useAction();
  const save = (path: string) => transfer.run(() => download(taskId, normalPath(path)));

  function open(path: string) {
    setTyped(normalPath(path));
    directory.open(normalPath(path));
  }

  function send(file: File) {
    const run = () => upload(taskId, directory.path, file).then(() => open(directory.path));
    const done = `Uploaded ${file.name}.`;
    if (directory.response?.some(({ name }) => name === file.name)) {
      ask({
        title: `Replace ${file.name}?`,
        body: <p>{directory.path} already contains a file with this name.</p>,
        submit: "Replace",
        isDangerous: true,
        run,
        done,
      });
    } else {
      transfer.run(() => run().then(() => announce(done)));
    }
  }

  return (
    <>
      <div class="toolbar">
        <button disabled={directory.path === "/"} onClick={() => open(`${directory.path}/..`)}>
          Up
        </button>
        <input
          aria-label="Path"
          value={typed}
          spellcheck={false}
          onInput={(event) => setTyped(event.currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key === "Enter") open(typed);
          }}
        />
        <button onClick={() => open(typed)}>Open</button>
        <button aria-disabled={transfer.isBusy} onClick={() => save(typed)}>
          Download
        </button>
        <FileButton label="Upload" disabled={transfer.isBusy} onFile={send} />
        {transfer.isBusy && <State tone="busy">copying</State>}
      </div>
      <ErrorNote error={transfer.error} />
      {directory.response ? (
        <Entries
          entries={directory.response}
          onOpen={(name) => open(`${directory.path}/${name}`)}
          onSave={(name) => save(`${directory.path}/${name}`)}
        />
      ) : (
        <Pending error={directory.error} />
      )}
    </>
  );
}

function Entries({ entries, onOpen, onSave }: { entries: Entry[]; onOpen: (name: string) => void; onSave: (name: string) => void }) {
  const [search, setSearch] = useState("");
  const rows = entries.filter(({ name }) => name.includes(search)).slice(0, MAX_ROWS);
  const nameOf = ({ name, kind }: Entry) =>
    kind === "file" ? (
      visible(name)
    ) : (
      <button class="link" onClick={() => onOpen(name)}>
        {visible(name)}
        {kind === "directory" ? "/" : " →"}
      </button>
    );
  return (
    <>
      {entries.length > MAX_ROWS && (
        <div class="actions">
          <small>{outOf(rows.length, entries.length)} names</small>
          <Search label="Search this directory" value={search} onChange={setSearch} />
        </div>
      )}
      <Table
        rows={rows}
        keyOf={(entry) => entry.name}
        empty="There are no files."
        columns={[
          ["Name", nameOf, "wide"],
          ["Size", (entry) => (entry.kind === "file" ? bytes(entry.size) : NOTHING), "number"],
          ["Mode", (entry) => <code>{entry.mode}</code>, "extra number"],
          ["Modified", (entry) => <Ago time={entry.modified} />, "extra"],
          [
            "Actions",
            ({ name }) => (
              <button aria-label={`Download ${name}`} onClick={() => onSave(name)}>
                Download
              </button>
            ),
            "buttons",
          ],
        ]}
      />
    </>
  );
}
