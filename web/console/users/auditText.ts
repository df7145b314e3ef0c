import type { AuditEntry } from "@contracts";

const PHRASES: Record<string, string> = {
  "Logins/MakeLink": "Create login link",
  "TaskConnections/Exec": "Run in task",
  "TaskConnections/Copy": "Copy files",
  "TaskConnections/Forward": "Forward port",
  "TaskConnections/Look": "View screen",
  "ClusterImages/FinishPush": "Push image",
  "Rollouts/Promote": "Promote canaries",
  "StreamsOverview/Records": "Read records",
  "StreamsRights/Change": "Change ACLs",
  "People/AllowOpenId": "Allow OpenID Connect",
  "Why/WhyNetwork": "Test network path",
  "Managers/Backup": "Back up cluster",
  "StackBackups/Backup": "Back up stack",
  "StackBackups/Cancel": "Cancel backup or restore",
  "StackBackups/PrepareRestore": "Read backup",
  "StackBackups/Restore": "Restore stack",
  "BackupRepositories/Put": "Set repository",
  "BackupRepositories/Remove": "Remove repository",
};

const spaced = (name: string) => name.replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

/** A method in words: "Update service", "Deploy stack". */
export function actionOf(method = ""): string {
  const [service = "", name = ""] = method.split("/");
  const verb = spaced(name).replace(/^Put$/, "Set");
  return PHRASES[method] ?? (verb.includes(" ") ? verb : `${verb} ${spaced(service.replace(/^Api|(Operation)?s$/g, "")).toLowerCase()}`);
}

const COLUMNS = ["number", "time", "who", "address", "method", "target", "target_id", "detail", "error"] as const;

// A spreadsheet would run a cell that starts like a formula. With another separator, a cell may start after a semicolon or a tab.
const cellOf = (text = "") => `"${text.replace(/(^|[;\t\r\n])(?=[\s"]*[=+\-@])/g, "$1'").replaceAll('"', '""')}"`;

export const csvOf = (entries: AuditEntry[]): string =>
  "\uFEFF" +
  [COLUMNS, ...entries.map((entry) => COLUMNS.map((column) => cellOf(entry[column])))].map((row) => `${row.join(",")}\r\n`).join("");
