using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;

namespace Swarmctl.Registries;

/// <summary>
/// Runs a program <c>docker-credential-NAME</c>, which stores logins: it receives a server's address and responds with JSON.
/// </summary>
internal static class CredentialHelper
{
    private const int MaxResponse = 64 * 1024;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>The login for a server; null if the program has none.</summary>
    /// <exception cref="UserException">The program does not exist, or does not respond.</exception>
    public static async Task<(string User, string Secret)?> QueryAsync(string name, string server, string searchPath, CancellationToken ct)
    {
        // By default, .NET would search the working directory first, where anybody may have put such a program.
        string program = "docker-credential-" + name;
        string found =
            searchPath.Split(':').Where(Path.IsPathFullyQualified).Select(directory => Path.Combine(directory, program)).FirstOrDefault(
                File.Exists)
                ?? throw new UserException($"{program}, which stores your registry logins, was not found in $PATH");
        try
        {
            using Process helper = Process.Start(new ProcessStartInfo(found, ["get"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
            limit.CancelAfter(Timeout);
            try
            {
                await helper.StandardInput.WriteLineAsync(server.AsMemory(), limit.Token);
                helper.StandardInput.Close();
                char[] response = new char[MaxResponse];
                int length = await helper.StandardOutput.ReadBlockAsync(response.AsMemory(), limit.Token);
                await helper.WaitForExitAsync(limit.Token);
                if (helper.ExitCode != 0)
                {
                    return null;
                }
                using var json = JsonDocument.Parse(response.AsMemory(0, length));
                return (json.RootElement.GetProperty("Username").GetString()
                    ?? "", json.RootElement.GetProperty("Secret").GetString() ?? "");
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                throw new UserException($"{program}, which stores your registry logins, did not respond within {Timeout.TotalSeconds} s");
            }
            finally
            {
                if (!helper.HasExited)
                {
                    helper.Kill();
                }
            }
        }
        catch (Exception e) when (e is Win32Exception or IOException or JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new UserException($"{program}, which stores your registry logins, cannot be run: {e.Message}");
        }
    }
}
