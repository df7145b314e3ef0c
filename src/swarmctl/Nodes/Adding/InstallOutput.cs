using System.Text;
using Swarmctl.Output;

namespace Swarmctl.Nodes.Adding;

/// <summary>Reads what <see cref="MachineScripts.Install"/> prints, and reports the steps as the machine's progress.</summary>
internal sealed class InstallOutput(AddedMachine machine)
{
    private const string CheckFailed = "ERROR ";

    private readonly List<string> _problems = [];
    private readonly StringBuilder _certificate = new();
    private Part _part;

    // In the order in which they are printed.
    private enum Part
    {
        // What the user's shell prints at a login.
        Login,
        Steps,

        // After an empty line, swarmd install tells its user what to try next, and a manager's text has a join token.
        Advice,
        Certificate,
    }

    /// <summary>Whether the package has arrived.</summary>
    public bool HasPackage => _part != Part.Login;

    /// <summary>The preflight checks that have failed.</summary>
    public IReadOnlyList<string> Problems => _problems;

    /// <summary>The node's certificate as PEM; empty unless the installation is complete.</summary>
    public string Certificate => _certificate.ToString();

    public void Read(string line)
    {
        switch (_part, line)
        {
            case (Part.Certificate, _):
                _certificate.Append(line).Append('\n');
                break;
            case (_, MachineScripts.Installed):
                _part = Part.Certificate;
                break;
            case (Part.Login, _) when line.EndsWith(MachineScripts.Extracted, StringComparison.Ordinal):
                _part = Part.Steps;
                machine.Report("installing");
                break;
            case (Part.Steps, ""):
                _part = Part.Advice;
                break;
            case (Part.Steps, _):
                ReadStep(line);
                break;
        }
    }

    private void ReadStep(string line)
    {
        if (line.StartsWith(CheckFailed, StringComparison.Ordinal))
        {
            _problems.Add(line[CheckFailed.Length..]);
        }
        machine.Report("installing: " + OneLine.Of(line));
    }
}
