using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Skep.Acceptance.Streams;

/// <summary>Users of streams: how clients that others wrote for Kafka log in, and what each user may do.</summary>
public sealed class Clients_that_log_in(BrokerWithUsers broker) : IClassFixture<BrokerWithUsers>
{
    private static readonly string[] Mechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];
    private static readonly string[] Clients = ["kcat", "kafka-python", "kafkajs"];

    public static TheoryData<string, string> Logins =>
        [.. Clients.SelectMany(static client => Mechanisms.Select(mechanism => (client, mechanism)))];

    [Theory]
    [MemberData(nameof(Logins))]
    public async Task A_user_may_do_what_the_ACLs_allow_whichever_way_he_logs_in(string client, string mechanism)
    {
        Assert.Equal("written", await AsAsync(client, mechanism, "writer", "write"));
        Assert.Equal("read", await AsAsync(client, mechanism, "reader", "read"));
        Assert.StartsWith("refused", await AsAsync(client, mechanism, "reader", "write"), StringComparison.Ordinal);
        Assert.StartsWith("refused", await AsAsync(client, mechanism, "writer", "read"), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Logins))]
    public async Task A_wrong_password_is_refused(string client, string mechanism)
    {
        // Clients try again and again, and so would keep the others from a name that they share.
        string user = $"{client}-{mechanism}";
        await broker.AddUserAsync(user);
        Assert.StartsWith("refused", await AsAsync(client, mechanism, user, "write", "-wrong-password"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_name_in_a_certificate_is_the_users()
    {
        (string certificate, string key) = broker.CertificateOf("reader");
        Assert.Equal("read", await KcatAsync("read", ["security.protocol=SSL", .. Certificate(certificate, key)]));
        Assert.StartsWith(
            "refused", await KcatAsync("write", ["security.protocol=SSL", .. Certificate(certificate, key)]), StringComparison.Ordinal);
        Assert.StartsWith("refused", await KcatAsync("read", ["security.protocol=SSL"]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_names_the_user_the_right_and_the_topic_of_a_refusal()
    {
        Said refused = await broker.StreamsAsync("reader", "plums\n", "produce", "orders");
        Assert.Contains("not authorized to access this topic", refused.Errors, StringComparison.Ordinal);
        Assert.Contains(
            "Denied: reader at 127.0.0.1 lacks the Write permission on the Topic orders", await broker.Cluster.LogsAsync(),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_who_is_removed_while_connected_reads_no_further()
    {
        await broker.AddUserAsync("leaver");
        await broker.OkAsync("streams", "allow", "leaver", "read", "orders");
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig(Config("leaver")) { GroupId = "leaver", AutoOffsetReset = AutoOffsetReset.Earliest })
            .SetErrorHandler(static (_, _) => { }).SetLogHandler(static (_, _) => { }).Build();
        consumer.Assign(new TopicPartitionOffset("orders", 0, Offset.Beginning));
        Assert.NotNull(consumer.Consume(TimeSpan.FromSeconds(20)));

        await broker.OkAsync("user", "rm", "leaver");
        _ = (await broker.StreamsAsync("writer", "after the end\n", "produce", "orders")).Ok;
        var read = new List<string>();
        try
        {
            while (consumer.Consume(TimeSpan.FromSeconds(2)) is { } record)
            {
                read.Add(record.Message.Value);
            }
        }
        catch (ConsumeException)
        {
            // The broker refuses the login.
        }
        Assert.DoesNotContain("after the end", read);
        Assert.DoesNotContain("leaver", await broker.OkAsync("streams", "rights"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_guesses_passwords_is_refused_for_a_while_and_others_are_not()
    {
        await broker.AddUserAsync("guessed");
        const int MaxGuesses = 50;
        int guesses = 0;
        while (guesses++ < MaxGuesses
            && (await GuessAsync("guessed", $"guess number {guesses}")).Contains("the password is wrong", StringComparison.Ordinal))
        {
        }
        Assert.InRange(guesses, 6, MaxGuesses - 1); // each guess is tried with two mechanisms
        Assert.Contains("too many failed logins from this address", await broker.Cluster.LogsAsync(), StringComparison.Ordinal);
        Assert.Contains("orders", (await broker.StreamsAsync("reader", null, "ls")).Ok, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Kafkas_tools_change_ACLs_and_passwords_if_the_user_may()
    {
        var right = new AclBinding
        {
            Pattern = new ResourcePattern { Type = ResourceType.Topic, Name = "web-", ResourcePatternType = ResourcePatternType.Prefixed },
            Entry = new AccessControlEntry
            {
                Principal = "User:newcomer",
                Host = "*",
                Operation = AclOperation.Read,
                PermissionType = AclPermissionType.Allow,
            },
        };
        using (IAdminClient reader = new AdminClientBuilder(Config("reader")).Build())
        {
            CreateAclsException refused = await Assert.ThrowsAsync<CreateAclsException>(() => reader.CreateAclsAsync([right]));
            Assert.Equal(ErrorCode.ClusterAuthorizationFailed, refused.Results[0].Error.Code);
        }

        using IAdminClient admin = new AdminClientBuilder(Config("admin")).Build();
        await admin.AlterUserScramCredentialsAsync([new UserScramCredentialUpsertion
        {
            User = "newcomer",
            ScramCredentialInfo = new ScramCredentialInfo { Mechanism = ScramMechanism.ScramSha256, Iterations = 4096 },
            Password = "newcomer-has-a-long-password"u8.ToArray(),
        }]);
        Assert.StartsWith(
            "refused: Topic authorization failed", await AsAsync("kcat", "SCRAM-SHA-256", "newcomer", "read"), StringComparison.Ordinal);

        await admin.CreateAclsAsync([right]);
        Assert.Contains("topic web-*", await broker.OkAsync("streams", "rights"), StringComparison.Ordinal);
        DescribeAclsResult found = await admin.DescribeAclsAsync(right.ToFilter());
        Assert.Equal([right], found.AclBindings);
        Assert.Equal([right], (await admin.DeleteAclsAsync([right.ToFilter()]))[0].AclBindings);
        await broker.OkAsync("user", "rm", "newcomer");
    }

    [Fact]
    public async Task A_transaction_needs_an_ACL_on_its_id()
    {
        await broker.AddUserAsync("invoicer");
        _ = (await broker.StreamsAsync("admin", null, "create", "invoices")).Ok;
        await broker.OkAsync("streams", "allow", "invoicer", "write", "invoices", "--transactional-id", "invoicer-*");
        ProducerConfig With(string id) => new(Config("invoicer")) { TransactionalId = id };

        using IProducer<Null, string> producer = TransactionalProducers.Start(With("invoicer-1"));
        await producer.BeginAsync("invoices", "paid");
        producer.CommitTransaction(TransactionalProducers.Timeout);

        KafkaException refused = Assert.ThrowsAny<KafkaException>(() => TransactionalProducers.Start(With("other-1")));
        Assert.Equal(ErrorCode.TransactionalIdAuthorizationFailed, refused.Error.Code);
        await Wait.Until(
            "the record is read", async () => (await broker.StreamsAsync("admin", null, "consume", "invoices")).Ok == "paid\n");
    }

    private Task<string> AsAsync(string client, string mechanism, string user, string what, string password = BrokerWithUsers.Password)
    {
        string[] login = [broker.Address, broker.AuthorityFile, mechanism, user, user + password, what, "orders"];
        return client switch
        {
            "kcat" => KcatAsync(
                what,
                "security.protocol=SASL_SSL", $"sasl.mechanisms={mechanism}", $"sasl.username={user}", $"sasl.password={user}{password}"),
            "kafka-python" => TrimmedAsync(KafkaScripts.PythonAsync(
                "login_kafka_python.py", "python3-kafka:/usr/lib/python3/dist-packages/kafka/protocol/produce.py", login)),
            _ => TrimmedAsync(KafkaScripts.NodeAsync("login_kafkajs.mjs", login)),
        };
    }

    private static async Task<string> TrimmedAsync(Task<string> said) => (await said).TrimEnd();

    private async Task<string> KcatAsync(string what, params string[] settings)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/kcat"), "/usr/bin/kcat is not here: apt-get install kcat");
        string[] does = what == "write" ? ["-P"] : ["-C", "-c", "1", "-o", "beginning"];
        Said said = await Shell.RunAsync(
            "/usr/bin/kcat",
            [
                "-b", broker.Address, "-t", "orders", "-X", $"ssl.ca.location={broker.AuthorityFile}", "-X", "message.timeout.ms=5000",
                .. settings.SelectMany(static s => (string[])["-X", s]), .. does,
            ],
            what == "write" ? "pears\n" : "");
        string errors = said.Errors;
        return errors.Contains("uthorization failed", StringComparison.Ordinal) ? "refused: Topic authorization failed"
            : said.Exit != 0 ? $"refused: {errors}"
            : what == "write" ? "written" : "read";
    }

    private static string[] Certificate(string certificate, string key) =>
        [$"ssl.certificate.location={certificate}", $"ssl.key.location={key}"];

    private ClientConfig Config(string user) => new()
    {
        BootstrapServers = broker.Address,
        SecurityProtocol = SecurityProtocol.SaslSsl,
        SslCaLocation = broker.AuthorityFile,
        SaslMechanism = SaslMechanism.ScramSha512,
        SaslUsername = user,
        SaslPassword = user + BrokerWithUsers.Password,
    };

    private async Task<string> GuessAsync(string user, string password)
    {
        string file = Path.Combine(broker.Cluster.Directory, "guess");
        await File.WriteAllTextAsync(file, password);
        Said said = await broker.Cluster.CtlWithInputAsync(
            null, "streams", "ls", "--server", broker.Address, "--tls-ca", broker.AuthorityFile, "--user", user, "--password-file", file);
        return said.Errors;
    }
}
