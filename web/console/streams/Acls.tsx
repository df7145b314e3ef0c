import type { StreamsRight } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { useQuery } from "../frame/query";
import { Check, Entries, Field, Search } from "../parts/Form";
import { TableCard } from "../parts/List";
import { outOf } from "../text/format";
import { usePermissions } from "../users/permissions";

// Kafka's numbers start at 2.
const FIRST = 2;
const RESOURCES = ["topic", "group", "cluster", "transactional ID"];
const OPERATIONS = [
  "all",
  "read",
  "write",
  "create",
  "delete",
  "alter",
  "describe",
  "cluster action",
  "describe configs",
  "alter configs",
  "idempotent write",
];
const MAX_SHOWN = 100;

const operationOf = ({ is_denial: denies, operation = 0 }: StreamsRight) =>
  `${denies ? "deny" : "allow"} ${OPERATIONS[operation - FIRST] ?? operation}`;
const resourceOf = ({ resource = 0, name = "", is_prefix: isPrefix }: StreamsRight) =>
  `${RESOURCES[resource - FIRST] ?? resource} ${name}${isPrefix ? " (prefix)" : ""}`;
const textOf = (acl: StreamsRight) => `${acl.user ?? ""}: ${operationOf(acl)} on ${resourceOf(acl)} from ${acl.host ?? ""}`;

export function Acls() {
  const acls = useWatch("StreamsRights/List", {});
  const [search, setSearch] = useQuery("acls.search");
  const canChange = usePermissions().has("ADMINISTRATOR");
  const found = acls.response?.rights?.filter((acl) => textOf(acl).toLowerCase().includes(search.toLowerCase())) ?? [];
  const actions = (
    <>
      {acls.response && <small>{acls.response.is_closed ? "Enforced" : "Not enforced: all operations are allowed"}</small>}
      {found.length > MAX_SHOWN && <small>Showing {outOf(MAX_SHOWN, found.length)}</small>}
      {canChange && <button onClick={add}>Add an ACL</button>}
      <Search label="Search in ACLs" value={search} onChange={setSearch} />
    </>
  );
  return (
    <TableCard
      title="ACLs"
      of={acls}
      actions={actions}
      rows={found.slice(0, MAX_SHOWN)}
      keyOf={textOf}
      empty={search ? "Nothing matches the search." : "There are no ACLs."}
      columns={[
        ["User", (acl) => acl.user],
        ["Operation", operationOf],
        ["Resource", resourceOf],
        ["Host", (acl) => acl.host, "extra"],
        [
          "Actions",
          (acl) =>
            canChange && (
              <button class="destructive" onClick={() => remove(acl)}>
                Remove
              </button>
            ),
          "buttons",
        ],
      ]}
    />
  );
}

const aclOf = (entries: Entries): StreamsRight => ({
  user: entries.text("user"),
  operation: FIRST + OPERATIONS.indexOf(entries.text("operation")),
  resource: FIRST + RESOURCES.indexOf(entries.text("resource")),
  name: entries.text("name"),
  is_prefix: entries.has("prefix"),
  host: "*",
});

const add = () =>
  ask({
    title: "Allow an operation",
    body: (
      <>
        <Field label="User" name="user" />
        <Field label="Operation" name="operation" options={OPERATIONS} initial="read" />
        <Field label="Resource" name="resource" options={RESOURCES} />
        <Field label="Name" name="name" hint="* for all, or kafka-cluster for the cluster." />
        <Check label="The name is a prefix" name="prefix" />
      </>
    ),
    submit: "Allow",
    run: (entries) => call("StreamsRights/Change", { add: [aclOf(entries)] }),
    done: "Added the ACL.",
  });

const remove = (acl: StreamsRight) =>
  ask({
    title: "Remove this ACL?",
    body: <p>{textOf(acl)}</p>,
    submit: "Remove",
    isDangerous: true,
    run: () => call("StreamsRights/Change", { remove: [acl] }),
    done: "Removed the ACL.",
  });
