using System.Diagnostics;
using System.IO;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace RxRaft.Testing;

/// <summary>Where code has left virtual time: in which work, in which methods of the application, and within which library.</summary>
/// <remarks>The top of the stack does not say that, because a driver of a database has dozens of frames.</remarks>
internal sealed class CallSite
{
    private const int MaxFrames = 8;

    /// <summary>The application calls these to start a timer or a thread by itself, so the remedy lies in its own code.</summary>
    private static readonly string[] Primitives = ["System.Private.CoreLib", "System.Reactive", "System.Net.Http"];

    private static readonly Assembly[] Simulation =
    [
        typeof(CallSite).Assembly, typeof(SimulatedCluster).Assembly, typeof(Hosting.RaftBuilder).Assembly, typeof(RaftNode).Assembly,
    ];

    private static readonly Lazy<HashSet<string>> ProjectAssemblies = new(FindProjectAssemblies);

    private readonly WorkId? work;
    private readonly List<StackFrame> shown;
    private readonly string? call;

    private CallSite(WorkId? work, List<StackFrame> stack)
    {
        this.work = work;
        var own = stack.FindAll(IsOwn);
        var called = stack.TakeWhile(frame => !IsOwn(frame)).ToList();
        var entry = called.FindLast(frame => !Primitives.Contains(GetAssembly(frame).GetName().Name));
        Library = entry is null ? null : GetAssembly(entry).GetName().Name;
        shown = own is [] ? called : own;
        if (own is [var caller, ..] && (entry ?? called.LastOrDefault()) is { } callee)
            call = $"{GetName(caller)} calls {GetName(callee)}";
    }

    /// <summary>The assembly that the application has called; null if its own code has left virtual time.</summary>
    public string? Library { get; }

    public static CallSite Capture(VirtualProcess process)
    {
        // Below the action of a process, the stack has the test that advances the time.
        var stack = new StackTrace(fNeedFileInfo: true).GetFrames()
            .Where(frame => frame.GetMethod()?.DeclaringType is { Namespace: not "System.Diagnostics.Tracing" })
            .TakeWhile(frame => !IsStartOfTurn(frame.GetMethod()!))
            .Where(frame => !Simulation.Contains(GetAssembly(frame)));
        return new(process.CurrentWork.Id, [.. stack]);
    }

    /// <summary>Completes a sentence such as "It was started".</summary>
    public override string ToString() => (work is null ? "" : $" in {work}") + (call is null ? "" : $", where {call}")
        + string.Concat(shown.DistinctBy(GetName).Take(MaxFrames).Select(Describe));

    private static bool IsStartOfTurn(MethodBase method) =>
        method.Name == nameof(VirtualProcess.Run) && GetOutermostType(method.DeclaringType!) == typeof(VirtualProcess);

    private static Type GetOutermostType(Type type) => type.DeclaringType is { } outer ? GetOutermostType(outer) : type;

    private static Assembly GetAssembly(StackFrame frame) => frame.GetMethod()!.Module.Assembly;

    private static bool IsOwn(StackFrame frame) => ProjectAssemblies.Value.Contains(GetAssembly(frame).GetName().Name!);

    private static string Describe(StackFrame frame) => $"{Environment.NewLine}   at {GetName(frame)}"
        + (frame.GetFileName() is { } file ? $" in {file}:line {frame.GetFileLineNumber()}" : "");

    /// <summary>For an async method or a lambda, the compiler puts the name from the source into angle brackets.</summary>
    private static string GetName(StackFrame frame)
    {
        var method = frame.GetMethod()!;
        var type = method.DeclaringType!;
        var generated = Regex.Match(method.Name + type.Name, @"<([\w.]+)>");
        while (type is { Name: ['<', ..], DeclaringType: { } outer }) type = outer;
        return $"{type.GetPlainName()}.{(generated.Success ? generated.Groups[1].Value : method.Name)}";
    }

    /// <summary>The dependency manifest of a program says which assemblies come from its own projects, and which from packages.</summary>
    private static HashSet<string> FindProjectAssemblies() =>
    [
        .. from path in (AppContext.GetData("APP_CONTEXT_DEPS_FILES") as string ?? "").Split(';')
           where File.Exists(path)
           let manifest = JsonNode.Parse(File.ReadAllText(path))!
           from target in manifest["targets"]!.AsObject()
           from library in target.Value!.AsObject()
           where (string?)manifest["libraries"]?[library.Key]?["type"] == "project"
           from file in library.Value!["runtime"]?.AsObject() ?? []
           select Path.GetFileNameWithoutExtension(file.Key),
    ];
}
