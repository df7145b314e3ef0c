using System.Text;
using Skep.DataPlane.Balancing.Configuration;

namespace Skep.Bench.DataPlane;

/// <summary>Plots packets per second by burst size, for the docs.</summary>
internal static class BurstPlot
{
    private const int Width = 460, Height = 260, Left = 56, Top = 36, NameApart = 15, Runs = 5;
    private static readonly int[] Bursts = [1, 2, 4, 8, 16, 32];
    private static readonly (string Name, int Flows, bool Sketches, string Colour)[] Lines =
    [
        ("1,000 flows", 1_000, false, "#1f77b4"),
        ("1,000 flows, sketches", 1_000, true, "#2ca02c"),
        ("1 M flows", 1_000_000, false, "#d62728"),
        ("1 M flows, sketches", 1_000_000, true, "#9467bd"),
    ];

    public static void Write(string file)
    {
        double[][] measured = [.. Lines.Select(static l => Bursts.Select(b => Measure(l.Flows, l.Sketches, b)).ToArray())];
        double max = Math.Ceiling(measured.Max(static m => m.Max()) / 5) * 5;
        var svg = new StringBuilder();
        svg.Append(
            $"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {Left + Width + 190} {Top + Height + 56}\" "
            + "font-family=\"sans-serif\" font-size=\"12\">\n");
        svg.Append(
            "<title>Millions of 64-byte packets per second on one core by burst size, mode nat</title>\n<rect "
            + "width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n");
        svg.Append($"<text x=\"{Left}\" y=\"20\" font-weight=\"bold\">Mpps on one core, mode nat, 64-byte packets</text>\n");
        for (double y = 0; y <= max; y += 5)
        {
            svg.Append(
                $"<line x1=\"{Left}\" x2=\"{Left + Width}\" y1=\"{At(y, max):F1}\" y2=\"{At(y, max):F1}\" stroke=\"#ddd\"/><text "
                + $"x=\"{Left - 8}\" y=\"{At(y, max) + 4:F1}\" text-anchor=\"end\">{y:F0}</text>\n");
        }
        for (int i = 0; i < Bursts.Length; i++)
        {
            svg.Append($"<text x=\"{X(i):F1}\" y=\"{Top + Height + 20}\" text-anchor=\"middle\">{Bursts[i]}</text>\n");
        }
        svg.Append($"<text x=\"{Left + Width / 2}\" y=\"{Top + Height + 42}\" text-anchor=\"middle\">packets per burst</text>\n");
        double nameAt = 0;
        for (int l = 0; l < Lines.Length; l++)
        {
            svg.Append(
                $"<polyline fill=\"none\" stroke=\"{Lines[l].Colour}\" stroke-width=\"2\" "
                + $"points=\"{string.Join(' ', measured[l].Select((m, i) => $"{X(i):F1},{At(m, max):F1}"))}\"/>\n");
            // Next to the end of the line, below the previous label.
            nameAt = Math.Max(nameAt + NameApart, At(measured[l][^1], max) + 4);
            svg.Append($"<text x=\"{Left + Width + 10}\" y=\"{nameAt:F1}\" fill=\"{Lines[l].Colour}\">{Lines[l].Name}</text>\n");
            Console.WriteLine($"{Lines[l].Name,-22} {string.Join("  ", measured[l].Select((m, i) => $"{Bursts[i]}: {m:F1}"))}");
        }
        svg.Append("</svg>\n");
        File.WriteAllText(file, svg.ToString());
        Console.WriteLine($"wrote {file}");
    }

    private static double Measure(int flows, bool sketches, int burst)
    {
        using var rig = new BenchRig(new Case("plot", flows, BalanceMode.Nat, burst, sketches), new MemoryWire(burst));
        rig.Open();
        rig.Run(2_000_000);
        return Enumerable.Range(0, Runs).Select(_ => rig.Run(3_000_000).Wall).Order().ElementAt(Runs / 2);
    }

    private static double X(int i) => Left + i * (double)Width / (Bursts.Length - 1);

    private static double At(double mpps, double max) => Top + Height - Height * mpps / max;
}
