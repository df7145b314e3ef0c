using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using Skep.DataPlane.Buffers;
using Skep.DataPlane.Ports.Dpdk.Native;

namespace Skep.DataPlane.Tests.Ports.Dpdk;

/// <summary>
/// Our structures beside those of DPDK's headers, as the C compiler lays them out. It uses the installed headers, or those in the directory
/// SKEP_DPDK_HEADERS.
/// </summary>
[Needs(Need.Root, "dpdk-dev", "gcc")]
public sealed class DpdkLayoutTests
{
    private static readonly (Type Type, string Native, (string Field, string NativeField)[] Fields)[] Structures =
    [
        (typeof(BufferHeader), "rte_mbuf",
            [("Room", "buf_addr"), ("Owner", "buf_iova"), (
                "Rearm", "rearm_data"), ("Offset", "data_off"), ("References", "refcnt"), ("Segments", "nb_segs"), ("Flags", "ol_flags"),
             ("WholeLength", "pkt_len"), ("Length", "data_len"), ("Number", "hash"), ("RoomBytes", "buf_len"), ("Pool", "pool")]),
        (typeof(Mempool), "rte_mempool",
            [("Size", "size"), ("CacheSize", "cache_size"), (
                "ElementBytes", "elt_size"), ("OpsIndex", "ops_index"), ("LocalCaches", "local_cache"), ("Populated", "populated_size")]),
        (typeof(MempoolCache), "rte_mempool_cache", [("Size", "size"), ("FlushThreshold", "flushthresh"), ("Length", "len")]),
        (typeof(MempoolOps), "rte_mempool_ops", [("Name", "name"), ("Enqueue", "enqueue"), ("Dequeue", "dequeue")]),
        (typeof(MempoolOpsTable), "rte_mempool_ops_table", [("Count", "num_ops")]),
        (typeof(EthDeviceInfo), "rte_eth_dev_info", [("DriverName", "driver_name"), ("RssTypes", "flow_type_rss_offloads")]),
        (typeof(EthConfig), "rte_eth_conf", [("ReceiveMode", "rxmode.mq_mode"), ("RssTypes", "rx_adv_conf.rss_conf.rss_hf")]),
        (typeof(EthLink), "rte_eth_link", [("SpeedMbps", "link_speed")]),
        (typeof(EthStats), "rte_eth_stats",
            [("Received", "ipackets"), ("Sent", "opackets"), (
                "ReceivedBytes", "ibytes"), ("SentBytes", "obytes"), ("Missed", "imissed"), ("ReceiveErrors", "ierrors"),
             ("SendErrors", "oerrors"), ("NoBuffers", "rx_nombuf")]),
    ];

    private static readonly (string Native, ulong Ours)[] Numbers =
    [
        ("sizeof(struct rte_mbuf)", Mbuf.SizeBytes),
        ("offsetof(struct rte_mbuf, next)", Mbuf.NextOffset),
        ("offsetof(struct rte_mbuf, pool) + sizeof(void *)", BufferHeader.SizeBytes),
        ("RTE_MBUF_F_RX_VLAN_STRIPPED", Mbuf.TagTakenOff),
        ("RTE_PKTMBUF_HEADROOM", Mbuf.HeadroomBytes),
        ("RTE_MBUF_F_INDIRECT | RTE_MBUF_F_EXTERNAL", Mbuf.Attached),
        ("sizeof(struct rte_mempool_cache)", (ulong)MempoolCache.SizeBytes),
        ("offsetof(struct rte_mempool_cache, objs)", (ulong)MempoolCache.ObjectsOffset),
        ("RTE_MEMPOOL_CACHE_MAX_SIZE", MempoolCache.MaxSize),
        ("sizeof(struct rte_mempool_ops)", 128),
        ("offsetof(struct rte_mempool_ops_table, ops)", (ulong)MempoolOpsTable.FirstOffset),
        ("sizeof(struct rte_eth_fp_ops)", EthBurst.OpsBytes),
        ("sizeof(struct rte_eth_dev_info)", (ulong)Marshal.SizeOf<EthDeviceInfo>()),
        ($"sizeof(struct rte_eth_conf) <= {Marshal.SizeOf<EthConfig>()}", 1),
        ("sizeof(struct rte_eth_link)", (ulong)Marshal.SizeOf<EthLink>()),
        ($"sizeof(struct rte_eth_stats) <= {Marshal.SizeOf<EthStats>()}", 1),
        ("((unsigned short *)&(struct rte_eth_link){ .link_duplex = 1 })[2]", EthLink.FullDuplex),
        ("((unsigned short *)&(struct rte_eth_link){ .link_status = 1 })[2]", EthLink.Up),
        ("RTE_ETH_MQ_RX_RSS", EthConfig.ByRss),
        ("RTE_ETH_RSS_IP | RTE_ETH_RSS_TCP | RTE_ETH_RSS_UDP", EthConfig.IpTcpUdp),
        ("RTE_MAX_ETHPORTS", Eth.MaxPorts),
        ("LCORE_ID_ANY", Eal.NoLcore),
        ("RTE_ETH_SPEED_NUM_UNKNOWN", EthLink.UnknownSpeed),
    ];

    [Fact]
    public void Every_field_is_where_the_c_compiler_puts_it()
    {
        Dictionary<string, ulong> version = Evaluate(["RTE_VER_YEAR", "RTE_VER_MONTH"]);
        string name = $"DPDK {version["RTE_VER_YEAR"]}.{version["RTE_VER_MONTH"]:00}.0";
        EthOffsets offsets = DpdkRelease.All.Single(release => release.Includes(name)).Offsets;
        var expected = new Dictionary<string, ulong>(Numbers.Select(static n => KeyValuePair.Create(n.Native, n.Ours)))
        {
            ["offsetof(struct rte_eth_fp_ops, rx_pkt_burst)"] = (ulong)offsets.ReceiveBurst,
            ["offsetof(struct rte_eth_fp_ops, rxq.data)"] = (ulong)offsets.ReceiveQueues,
            ["offsetof(struct rte_eth_fp_ops, tx_pkt_burst)"] = (ulong)offsets.SendBurst,
            ["offsetof(struct rte_eth_fp_ops, txq.data)"] = (ulong)offsets.SendQueues,
            ["offsetof(struct rte_eth_dev_info, max_rx_queues)"] = (ulong)offsets.MaxReceiveQueues,
            ["offsetof(struct rte_eth_dev_info, max_tx_queues)"] = (ulong)offsets.MaxSendQueues,
        };
        foreach ((Type type, string native, (string Field, string NativeField)[] fields) in Structures)
        {
            Dictionary<string, FieldInfo> all = type.GetFields(BindingFlags.Instance | BindingFlags.Public).ToDictionary(
                static f => f.Name);
            Assert.Equal(all.Keys.Order(), type == typeof(EthLink) ? ["Bits", "SpeedMbps"] : fields.Select(static f => f.Field).Order());
            foreach ((string field, string nativeField) in fields)
            {
                expected[$"offsetof(struct {native}, {nativeField})"] = (ulong)all[field].GetCustomAttribute<FieldOffsetAttribute>()!.Value;
            }
        }
        Assert.Equal(expected, Evaluate([.. expected.Keys]));
    }

    // The values of C expressions.
    private static Dictionary<string, ulong> Evaluate(string[] keys)
    {
        string[] includes = Environment.GetEnvironmentVariable("SKEP_DPDK_HEADERS") is { Length: > 0 } headers
            ? [$"-I{headers}"]
            : ["-I/usr/include/dpdk", "-I/usr/include/x86_64-linux-gnu/dpdk"];
        string directory = Directory.CreateTempSubdirectory("skep-layout").FullName;
        try
        {
            File.WriteAllText(
                $"{directory}/l.c",
                "#include <stdio.h>\n#include <stddef.h>\n#include <rte_config.h>\n#include <rte_mbuf.h>\n#include "
                + "<rte_mempool.h>\n#include <rte_ethdev.h>\nint main(void) {\n"
                    + string.Concat(keys.Select(static k => $"printf(\"%llu\\n\", (unsigned long long)({k}));\n")) + "return 0; }\n");
            Assert.NotNull(Run("gcc", ["-march=corei7", .. includes, "-o", $"{directory}/l", $"{directory}/l.c"]));
            string[] numbers = Run($"{directory}/l")!.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            return keys.Zip(numbers, static (k, n) => KeyValuePair.Create(k, ulong.Parse(n, CultureInfo.InvariantCulture))).ToDictionary();
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    // What a program printed; null if it is not there or fails.
    private static string? Run(string program, params string[] arguments)
    {
        try
        {
            using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
            string output = process.StandardOutput.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0 ? output : null;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }
}
