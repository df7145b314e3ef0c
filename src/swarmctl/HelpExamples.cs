namespace Swarmctl;

/// <summary>The examples in help, man pages and the reference. A test parses each one with the real command tree.</summary>
internal static class HelpExamples
{
    public static readonly Dictionary<string, string[]> ByCommand = new()
    {
        [""] =
        [
            "swarmctl stack deploy -c compose.yaml shop",
            "swarmctl service create --name web --replicas 3 --publish 8080:80 nginx",
            "swarmctl service ls",
            "swarmctl cluster status",
        ],
        ["alert"] = ["swarmctl alert add ops --type slack --url-file slack-url.txt", "swarmctl alert test ops"],
        ["audit"] = ["swarmctl audit --limit 20"],
        ["catalog"] = ["swarmctl catalog show postgres", "swarmctl catalog install postgres db --set REPOSITORY=offsite"],
        ["catalog source"] = ["swarmctl catalog source add mine packages/"],
        ["catalog upgrade"] = ["swarmctl catalog upgrade db --set MEMBERS=3"],
        ["cluster"] = ["swarmctl cluster status", "swarmctl cluster inspect default"],
        ["cluster diagnose"] = ["swarmctl cluster diagnose", "swarmctl cluster diagnose --node web-1 --output web-1.tar.gz"],
        ["cluster backup"] =
        [
            "swarmctl cluster backup cluster.skep --passphrase-file passphrase.txt",
            "swarmctl cluster backup --repository /mnt/backup --schedule @daily --keep 14",
        ],
        ["cluster update"] =
        [
            "swarmctl cluster update default --rotate-join-token worker",
            "swarmctl cluster update default --acme-directory letsencrypt --acme-email admin@example.com",
        ],
        ["cluster upgrade"] = ["swarmctl cluster upgrade skep_amd64.deb --parallel 10"],
        ["completion"] = ["source <(swarmctl completion bash)"],
        ["config"] = ["swarmctl config create nginx.conf --file nginx.conf", "swarmctl config ls"],
        ["console"] = ["swarmctl console --open"],
        ["context"] = ["swarmctl context create production ssh://admin@manager", "swarmctl context use production"],
        ["context create"] = ["swarmctl context create ci https://manager:8080 --token-file token.txt --ca-file swarm-root-ca.crt"],
        ["coordination"] = ["swarmctl coordination ls --recursive /app", "swarmctl coordination get /app/config --server zk1:2181"],
        ["coordination create"] = ["swarmctl coordination create --parents /app/config v1"],
        ["coordination export"] = ["swarmctl coordination export zookeeper-data/"],
        ["coordination import"] = ["swarmctl coordination import /var/lib/zookeeper --dry-run"],
        ["dataplane"] = ["swarmctl dataplane apply table.json", "swarmctl dataplane services"],
        ["dataplane capture"] = ["swarmctl dataplane capture --port 80 --count 100 --write web.pcap"],
        ["dataplane devices"] = ["swarmctl dataplane devices bind vfio-pci 0000:03:00.0"],
        ["events"] = ["swarmctl events --follow", "swarmctl events --service web"],
        ["exec"] = ["swarmctl exec web.1 sh", "swarmctl exec --user root web.1 ls /etc"],
        ["framework"] = ["swarmctl framework ls", "swarmctl framework inspect spark"],
        ["gui"] = ["swarmctl gui run --runtime process xcalc", "swarmctl gui attach editor"],
        ["image"] = ["swarmctl image push shop-web:1.4", "swarmctl image ls", "swarmctl image rm shop-web:1.3"],
        ["image push"] = ["swarmctl --socket ssh://admin@manager image push api:2 --label team=shop"],
        ["incident"] = ["swarmctl incident ls --all"],
        ["network"] = ["swarmctl network create --name backend", "swarmctl network ls"],
        ["network why"] = ["swarmctl network why web db:5432", "swarmctl network why web.2 tasks.cache"],
        ["node"] = ["swarmctl node ls", "swarmctl node promote node-2"],
        ["node add"] = ["swarmctl node add ssh://admin@10.0.0.5 ssh://admin@10.0.0.6", "swarmctl node add --cloud-init > user-data"],
        ["node drain"] = ["swarmctl node drain node-2 --deadline 5m", "swarmctl node drain node-2 --move-volumes"],
        ["node update"] = ["swarmctl node update node-2 --label-add zone=eu-1", "swarmctl node update node-2 --allow-router"],
        ["node why"] = ["swarmctl node why node-2"],
        ["pipeline"] =
            ["swarmctl pipeline try visitors.pipeline", "swarmctl pipeline create visitors.pipeline", "swarmctl pipeline inspect visitors"],
        ["registry"] = ["swarmctl registry login registry.example --username ci --password-stdin < token.txt"],
        ["repository"] = ["swarmctl repository add offsite s3:https://s3.example.com/backups", "swarmctl repository ls"],
        ["port-forward"] = ["swarmctl port-forward web.1 8080:80"],
        ["route"] = ["swarmctl route ls", "swarmctl route renew shop.example.com", "swarmctl route ca > skep-ca.crt"],
        ["route middleware"] = ["swarmctl route middleware set office ipallowlist.sourcerange=192.0.2.0/24"],
        ["route why"] = ["swarmctl route why shop.example.com", "swarmctl route why https://shop.example.com/cart"],
        ["secret"] = ["swarmctl secret ls", "swarmctl secret rm db-password"],
        ["secret create"] =
        [
            "swarmctl secret create db-password --file password.txt",
            "printf s3cret | swarmctl secret create db-password",
        ],
        ["service"] = ["swarmctl service create --name web nginx", "swarmctl service ps web", "swarmctl service rm web"],
        ["service create"] =
        [
            "swarmctl service create --name web --replicas 3 --publish 8080:80 nginx",
            "swarmctl service create --name db --image postgres --secret db-password \\",
            "  --mount type=volume,source=db,target=/var/lib/postgresql",
            "# A process on the host instead of a container",
            "swarmctl service create --name files --runtime process --command python3 --args -m,http.server",
        ],
        ["service logs"] = ["swarmctl service logs --follow --tail 100 web", "swarmctl service logs --since 24h -i --grep timeout web"],
        ["service ls"] = ["swarmctl service ls --filter label=team=shop --format json"],
        ["service rollback"] = ["swarmctl service rollback web"],
        ["service run"] = ["swarmctl service run report", "swarmctl service run --detach=false --timeout 10m report"],
        ["service scale"] = ["swarmctl service scale web=5"],
        ["service update"] =
        [
            "swarmctl service update web --image nginx:1.27 --update-order start-first",
            "swarmctl service update web --env-add LOG_LEVEL=debug",
        ],
        ["service why"] = ["swarmctl service why web"],
        ["share"] = ["swarmctl share set team-a --weight 2 --limit-cpu 8 --limit-memory 32g", "swarmctl share ls"],
        ["sketch"] = ["swarmctl sketch distinct --csv user_id visits.csv", "swarmctl sketch top --json path --count 20 access.jsonl"],
        ["sketch bloom"] =
        [
            "swarmctl sketch bloom --keys 1000000 --output seen.bloom ids.txt",
            "swarmctl sketch bloom --against seen.bloom --invert new-ids.txt",
        ],
        ["stack"] = ["swarmctl stack deploy", "swarmctl stack services shop", "swarmctl stack why shop"],
        ["stack restore"] =
        [
            "swarmctl stack restore shop --repository s3:https://s3.example.com/backups",
            "swarmctl stack restore shop --as drill",
            "swarmctl stack restore shop --snapshot 1a2b3c4d --replace",
        ],
        ["stack config"] = ["swarmctl stack config -c compose.yaml -c production.yaml --format json"],
        ["stack deploy"] =
        [
            "# compose.yaml in this directory, named as Compose names it",
            "swarmctl stack deploy",
            "swarmctl stack deploy -c compose.yaml -c production.yaml --env-file production.env --prune shop",
        ],
        ["stack export"] = ["swarmctl stack export shop", "swarmctl stack export --deployment 7 --output shop-7 shop"],
        ["stack share"] = ["swarmctl stack share db team=shop"],
        ["stack values"] = ["swarmctl stack values db PASSWORD"],
        ["stack grant"] = ["swarmctl stack grant --owner team=shop shop uses=streams bind=/srv/certs:ro"],
        ["stack grants"] = ["swarmctl stack grants shop"],
        ["stack logs"] =
            ["swarmctl stack logs --follow --tail 20 shop web db", "swarmctl stack logs --since 12h --until 8h --grep 'error|panic' shop"],
        ["stack plan"] = ["swarmctl stack plan -c compose.yaml shop"],
        ["stack remove"] = ["swarmctl stack rm shop", "# Also deletes the data", "swarmctl stack rm --volumes shop"],
        ["stack revoke"] = ["swarmctl stack revoke shop uses=streams"],
        ["stack start"] = ["swarmctl stack start shop"],
        ["stack stop"] = ["swarmctl stack stop shop"],
        ["stack rollback"] = ["swarmctl stack rollback shop", "swarmctl stack rollback --to 7 --dry-run shop"],
        ["streams"] = ["swarmctl streams ls", "swarmctl streams lag billing", "swarmctl streams why orders"],
        ["streams allow"] = ["swarmctl streams allow billing read orders --group billing"],
        ["streams config"] = ["swarmctl streams config orders retention.ms=86400000"],
        ["streams consume"] = ["swarmctl streams consume orders --from end --follow"],
        ["streams create"] = ["swarmctl streams create orders --partitions 6 --replication-factor 3"],
        ["streams mirror"] = ["swarmctl streams mirror ls"],
        ["streams mirror create"] = ["swarmctl streams mirror create --from kafka-1:9092,kafka-2:9092 orders payments"],
        ["streams mirror promote"] = ["swarmctl streams mirror promote", "swarmctl streams mirror promote standby --force"],
        ["streams mirror rm"] = ["swarmctl streams mirror rm --delete-topics"],
        ["streams produce"] = ["echo 'ann:2 books' | swarmctl streams produce orders --key-separator :"],
        ["streams reassign"] = ["swarmctl streams reassign orders --partition 2 --to 3,1,2"],
        ["streams reset"] = ["swarmctl streams reset billing --topic orders --to 2026-01-31T12:00:00Z"],
        ["streams transaction"] = ["swarmctl streams transaction ls", "swarmctl streams transaction abort billing-1"],
        ["streams top"] = ["swarmctl streams top requests --window 5m --json path --filter 'status >= 500'"],
        ["task"] = ["swarmctl task ls --all", "swarmctl task why web.1"],
        ["task cp"] = ["swarmctl task cp web.1:/etc/nginx/nginx.conf ."],
        ["token"] = ["swarmctl token create ci --user deployer --expires 90d"],
        ["top"] = ["swarmctl top nodes", "swarmctl top tasks --service web --sort memory"],
        ["user"] = ["swarmctl user add ann", "swarmctl user role ann operator --label team=shop"],
        ["volume"] = ["swarmctl volume ls", "swarmctl volume release db --to node-2"],
        ["volume backup"] =
        [
            "swarmctl volume backup db --output db.skep",
            "swarmctl volume backup db --repository s3:https://s3.example.com/backups \\",
            "  --command 'pg_dump -U postgres shop' --schedule '0 3 * * *' --keep 14",
        ],
        ["volume move"] = ["swarmctl volume move db node-3"],
        ["volume restore"] =
            ["swarmctl volume restore db --input db.skep --replace", "swarmctl volume restore db-copy --from db --node node-3"],
    };
}
