using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Stacks;
using Skep.Manager.Tests.Orchestration;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Manager.Tests.Stacks;

public sealed class A_deployment_with_secrets
{
    private readonly StackCluster _cluster = new();

    private LittleManager Manager => _cluster.Manager;

    [Fact]
    public void Numbers_changed_secrets_and_configs_and_keeps_those_of_kept_revisions()
    {
        static StackSpec Stack(string data) => Shop.Of(Shop.Service("web")).WithSecret(data).WithConfig(data);
        _cluster.Succeed(Stack("one"));
        string[] tasks = _cluster.TaskIds("web");

        _cluster.Succeed(Stack("two"));
        Assert.NotEqual(tasks, _cluster.TaskIds("web"));
        SecretReference mounted = Assert.Single(_cluster.Service("web")!.Spec.Task.Container.Secrets);
        Assert.Equal(("shop_key.2", "key"), (mounted.SecretName, mounted.File.Name));
        Assert.Equal(["shop_key", "shop_key.2"], _cluster.Names<Secret>());

        int[] kept = [.. Enumerable.Range(2, ServiceRevisions.MaxKept)];
        Array.ForEach(kept[1..], number => _cluster.Succeed(Stack($"{number}")));
        Assert.Equivalent(kept.Select(static n => $"shop_key.{n}"), _cluster.Names<Secret>(), strict: true);
        Assert.Equivalent(kept.Select(static n => $"shop_conf.{n}"), _cluster.Names<Config>(), strict: true);
        Assert.Equal(["Update web"], _cluster.Plan(Stack("two")).Actions());
    }

    [Fact]
    public void Numbers_the_certificate_of_routes_and_keeps_those_of_revisions_without_replacing_tasks()
    {
        string Deploy(string data)
        {
            StackSpec stack = Shop.Of(Shop.Service("web")).WithSecret(data);
            stack.Services[0].Spec.Task.Container.Secrets.Clear();
            stack.Services[0].Spec.Annotations.Labels["skep.route-certificate"] = "shop_key";
            _cluster.Succeed(stack);
            Manager.Run(5);
            return _cluster.Service("web")!.Spec.Annotations.Labels["skep.route-certificate"];
        }
        Assert.Equal("shop_key", Deploy("one"));
        string[] tasks = _cluster.TaskIds("web");

        Assert.Equal(["shop_key.2", "shop_key.3"], [Deploy("two"), Deploy("three")]);

        Assert.Equal(["shop_key", "shop_key.2", "shop_key.3"], _cluster.Names<Secret>());
        Assert.Equal(tasks, _cluster.TaskIds("web"));
    }

    [Fact]
    public void Keeps_an_old_secret_until_its_last_task_has_stopped()
    {
        _cluster.Succeed(Shop.Of(Shop.Service("web")).WithSecret("one"));
        Manager.StopsFor = TimeSpan.FromSeconds(20);

        _cluster.Start(Shop.Of(Shop.Service("web")).WithSecret("two"));
        Manager.Run(1);
        _cluster.Start(Shop.Of(Shop.Service("web")).WithSecret("three"));
        Manager.Run(1);
        string id = _cluster.Service("web")!.Id;
        Manager.Write(tx => ServiceRevisions.Remove(tx, id));
        Manager.Run(9);

        Assert.Contains("shop_key", _cluster.Names<Secret>());
        Manager.Run(15);
        Assert.DoesNotContain("shop_key", _cluster.Names<Secret>());
    }

    [Fact]
    public void Uses_the_current_version_of_another_stacks_secret()
    {
        string Consume()
        {
            StackSpec blog = Shop.Of(Shop.Service("web")).WithSecret("");
            blog.Secrets.Clear();
            blog.Name = blog.Services[0].Spec.Annotations.Labels["com.docker.stack.namespace"] = "blog";
            blog.Services[0].Spec.Annotations.Name = "blog_web";
            _cluster.Succeed(blog);
            return _cluster.Store.Read(static view => view.ByName<Service>("blog_web"))!.Spec.Task.Container.Secrets[0].SecretName;
        }
        string Rotate(string data)
        {
            _cluster.Succeed(Shop.Of(Shop.Service("web")).WithSecret(data));
            return Consume();
        }

        Assert.Equal(["shop_key", "shop_key.2", "shop_key", "shop_key.2"], [Rotate("one"), Rotate("two"), Rotate("one"), Rotate("two")]);
        Assert.Equal("shop_key.3", Rotate("three"));
        Manager.Write(static tx =>
        {
            // The sweeper removes the first version once the task history has dropped its tasks.
            if (tx.ByName<Secret>("shop_key") is { } first)
            {
                tx.Remove<Secret>(first.Id);
            }
        });
        Assert.Equal("shop_key.3", Consume());
    }

    [Fact]
    public void Warns_about_an_external_secret_that_has_taken_the_name_of_another_stacks()
    {
        StackSpec consumer = Shop.Of(Shop.Service("web")).WithSecret("");
        consumer.Secrets.Clear();
        var second = new Annotations
        {
            Name = "shop_key.2",
            Labels = { ["com.docker.stack.namespace"] = "bank", [ResolvedStack.DeclaredNameLabel] = "shop_key" },
        };
        Manager.Write(tx => tx.Create(new Secret { Id = "second", Spec = new() { Annotations = second } }));
        Assert.Empty(_cluster.Plan(consumer.Clone()).Warnings);

        Manager.Write(static tx => tx.Create(new Secret { Id = "planted", Spec = new() { Annotations = new() { Name = "shop_key" } } }));

        Assert.StartsWith("external secret shop_key is used, but a stack", Assert.Single(_cluster.Plan(consumer).Warnings).Message);
    }
}
