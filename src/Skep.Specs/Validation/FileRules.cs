using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Skep.Specs.Validation;

/// <summary>Validates secrets and configs (source of the limits: moby/swarmkit api/validation, manager/controlapi/config.go).</summary>
public static class FileRules
{
    public static SpecErrors Check(SecretSpec? spec) => Check("secret", spec, spec?.Annotations, spec?.Data.Length, 500, spec?.Driver);

    public static SpecErrors Check(ConfigSpec? spec) => Check("config", spec, spec?.Annotations, spec?.Data.Length, 1000, null);

    private static SpecErrors Check(string kind, object? spec, Annotations? annotations, int? size, int limitKiB, Driver? driver)
    {
        var errors = new SpecErrors();
        if (errors.IsMissing(spec))
        {
            return errors;
        }
        NameRules.CheckFileName(annotations?.Name, errors);
        if (driver is null)
        {
            errors.AddIf(
                size == 0 || size >= limitKiB * 1024, "data", $"{kind} data must be larger than 0 and less than {limitKiB * 1024} bytes");
        }
        else if (!errors.AddIf(driver.Name.Length == 0, "driver.name", "secret driver must have a name"))
        {
            errors.Add(
                "driver",
                $"secret driver {driver.Name} cannot be used: managers have no secret plugins; provide the secret's data",
                StatusCode.Unimplemented);
        }
        return errors;
    }
}
