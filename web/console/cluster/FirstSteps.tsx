import { pathTo } from "../frame/route";
import { Card } from "../parts/Layout";
import { DEPLOY_PATH } from "../stacks/names";
import { type Permission, usePermissions } from "../users/permissions";

/** What a cluster without services offers. */
export function FirstSteps() {
  const permissions = usePermissions();
  const steps: [Permission, title: string, text: string, path: string][] = [
    ["OPERATOR", "Deploy a compose file", "Paste it, and review the plan before anything changes.", pathTo("stacks", DEPLOY_PATH)],
    ["OPERATOR", "Run one service", "Start an image or a program from a form.", pathTo("services", "new")],
    ["ADMINISTRATOR", "Add machines", "Three managers tolerate the failure of one.", pathTo("nodes")],
    ["ADMINISTRATOR", "Get notified", "Send incidents to Slack, Alertmanager or a webhook.", pathTo("alerts")],
  ];
  return (
    <Card title="First steps">
      <div class="steps">
        {steps
          .filter(([permission]) => permissions.has(permission))
          .map(([, title, text, path]) => (
            <a key={title} href={path}>
              <b>{title}</b>
              <span>{text}</span>
            </a>
          ))}
      </div>
    </Card>
  );
}
