using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.IO;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Computes the <see cref="NodeInfo.Build"/> of a node. Thread-safe.</summary>
/// <remarks>
/// It covers the runtime, the assemblies of the state machines with all that they reference, and the settings in their fields. It must be
/// equal for equal programs, because nodes with different builds are slower. So it leaves out what a process could change or make up.
/// </remarks>
internal static class BuildHash
{
    /// <summary>Reaches the members of a record in a field.</summary>
    private const int MaxDepth = 2;

    private static readonly ConcurrentDictionary<Assembly, ulong> Assemblies = new();

    /// <param name="includesCode">False in virtual time: all nodes share one process, and a run must not depend on the compiler.</param>
    /// <param name="release">Tells the releases of a simulation apart.</param>
    /// <returns>0 only if there are no state machines.</returns>
    public static uint Compute(IReadOnlyList<RaftStateMachine> machines, bool includesCode, ulong release)
    {
        if (machines.Count == 0) return 0;

        var runtime = includesCode ? StableHash.Compute(Environment.Version.ToString()) : 0;
        var parts = machines.Select(machine => machine.Accept(new Visitor(includesCode)));
        return Math.Max(1, (uint)Sum(parts.Append(StableHash.Add(runtime, release))));
    }

    private static ulong Sum(IEnumerable<ulong> parts) =>
        parts.Aggregate(0UL, (sum, part) => ValueDigest.AddItem(sum, part, isOrdered: false));

    private static ulong ComputeForSettings(object owner, int depth) => Sum(
        from field in DataMember.GetFields(owner.GetType())
        where IsSetting(field)
        select StableHash.Add(StableHash.Compute(field.Name), ComputeForSetting(field.GetValue(owner), depth)));

    /// <remarks>The field for a parameter of a primary constructor cannot be read-only.</remarks>
    private static bool IsSetting(FieldInfo field) =>
        field.DeclaringType!.Assembly != typeof(BuildHash).Assembly
        && (field.IsInitOnly || field.Name.EndsWith(">P", StringComparison.Ordinal));

    private static ulong ComputeForSetting(object? value, int depth) => value switch
    {
        DateTime or DateTimeOffset => 0,        // probably the time of the start
        IConvertible or TimeSpan => ValueDigest.Compute(value),
        Delegate function => StableHash.Compute(DiagnosticMethodInfo.Create(function)?.Name ?? ""),
        not null when depth < MaxDepth && IsRecord(value.GetType()) => ComputeForSettings(value, depth + 1),
        _ => 0,
    };

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Equal programs have lost the same members")]
    private static bool IsRecord(Type type) =>
        type.GetProperty("EqualityContract", BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.DeclaredOnly) is not null;

    private static ulong ComputeForCode(Assembly root)
    {
        var found = new System.Collections.Generic.HashSet<Assembly> { root };
        for (Assembly[] added = [root]; added is not [];) added = [.. added.SelectMany(FindReferences).Where(found.Add)];
        return Sum(found.Select(assembly => StableHash.Compute(assembly.ManifestModule.ModuleVersionId.ToByteArray())));
    }

    /// <remarks>A native program does not know its references, but has all its assemblies from the start.</remarks>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "An assembly that was trimmed away has no rules")]
    private static IEnumerable<Assembly> FindReferences(Assembly assembly) => RuntimeFeature.IsDynamicCodeCompiled || HasFile(assembly)
        ? assembly.GetReferencedAssemblies().Where(IsOfApplication).Select(TryLoad).OfType<Assembly>()
        : AppDomain.CurrentDomain.GetAssemblies().Where(other => IsOfApplication(other.GetName()));

    [UnconditionalSuppressMessage("SingleFile", "IL3000", Justification = "The empty location is what it looks for")]
    private static bool HasFile(Assembly assembly) => assembly.Location is not "";

    /// <remarks>The files of .NET differ between processors and distributions. Its version stands for them.</remarks>
    private static bool IsOfApplication(AssemblyName name) =>
        name.Name?.Split('.')[0] is not ("System" or "Microsoft" or "netstandard" or "mscorlib");

    private static Assembly? TryLoad(AssemblyName name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (Exception failure) when (failure is IOException or BadImageFormatException)
        {
            return null;        // a library may reference what it needs only on another platform
        }
    }

    private sealed class Visitor(bool includesCode) : IStateMachineVisitor<ulong>
    {
        public ulong Visit<TState>(RaftStateMachine<TState> stateMachine)
        {
            var machine = stateMachine.Unwrapped;
            Type[] types = [machine.GetType(), typeof(TState), .. machine.Commands.Kinds.Select(kind => kind.Type)];
            var assemblies = includesCode ? types.Select(type => type.Assembly).Distinct() : [];
            var code = Sum(assemblies.Select(assembly => Assemblies.GetOrAdd(assembly, ComputeForCode)));
            var names = Sum(types.Select(type => StableHash.Compute(type.ToString())));
            return StableHash.Add(StableHash.Add(code, names), ComputeForSettings(machine, depth: 0));
        }
    }
}
