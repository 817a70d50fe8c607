using System.Reflection;

namespace RxRaft;

/// <summary>The names and versions with which this process describes itself to operators.</summary>
internal static class ProgramVersion
{
    /// <summary>Stands for a name or version that is not known.</summary>
    public const string Unknown = "unknown";

    /// <summary>The name of the entry assembly.</summary>
    public static string Application { get; } = Assembly.GetEntryAssembly()?.GetName().Name ?? Unknown;

    /// <summary>The informational version of the entry assembly.</summary>
    public static string OfApplication { get; } = GetVersion(Assembly.GetEntryAssembly());

    /// <summary>The version of RxRaft.</summary>
    public static string OfLibrary { get; } = GetVersion(typeof(ProgramVersion).Assembly);

    private static string GetVersion(Assembly? assembly) =>
        assembly?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? Unknown;
}
