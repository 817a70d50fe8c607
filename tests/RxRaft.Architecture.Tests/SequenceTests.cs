using System.Collections.Generic;
using System.Linq;
using System.Reflection;
using System.Reflection.Emit;
using System.Text.RegularExpressions;

namespace RxRaft.Architecture;

/// <summary>
/// <c>Seq&lt;A&gt; one = [a]</c> compiles, but the sequence is empty: LanguageExt 4's Seq has no collection builder, and the result of its
/// Add is dropped. In the core, that would silently lose effects.
/// </summary>
public sealed class SequenceTests
{
    [Theory]
    [InlineData(typeof(Raft))]
    [InlineData(typeof(RaftNode))]
    [InlineData(typeof(Testing.SimulatedCluster))]
    [InlineData(typeof(Hosting.RaftOptions))]
    public void Sequences_are_not_written_as_collection_expressions(Type one) =>
        Findings.None(GetMethods(one.Assembly).Where(DropsResultOfAdd).Select(GetName));

    [Fact]
    public void Empty_collection_expression_is_found()
    {
        var wrong = typeof(SequenceTests).GetMethod(nameof(WrongSequence), BindingFlags.NonPublic | BindingFlags.Static)!;

        Assert.Empty(WrongSequence());
        Assert.True(DropsResultOfAdd(wrong));
    }

    /// <summary>These packages are published natively, and have one way to join sequences.</summary>
    [Theory]
    [InlineData(typeof(Raft))]
    [InlineData(typeof(RaftNode))]
    [InlineData(typeof(Hosting.RaftOptions))]
    [InlineData(typeof(AspNetCore.RaftEndpointOptions))]
    [InlineData(typeof(DistributedLock.RaftLockProvider))]
    public void Sequences_are_joined_only_by_ConcatStrict(Type one) => Findings.None(
        from method in GetMethods(one.Assembly)
        from call in FindCalls(method)
        where call.Name is "Concat" or "Append" or "append" or "op_Addition" or "op_BitwiseOr" or "Apply" or "Sequence" or "Traverse"
        where call.DeclaringType!.Assembly == typeof(Seq<>).Assembly && Regex.IsMatch(call.DeclaringType.Name, "Seq|Validation|Error")
        select $"{GetName(method)} calls {GetName(call)}");

    [Fact]
    public void Calls_of_a_method_are_found() => Assert.Contains(FindCalls(((Delegate)WrongSequence).Method), call => call.Name == "Add");

    private static IEnumerable<MethodBase> FindCalls(MethodBase method)
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        return Enumerable.Range(0, Math.Max(0, code.Length - 4)).Where(at => code[at] == OpCodes.Call.Value)
            .Select(at => ResolveCall(method, BitConverter.ToInt32(code, at + 1))).OfType<MethodBase>();
    }

    private static LanguageExt.Seq<NodeId> WrongSequence() => [new NodeId(1)];

    private static IEnumerable<MethodBase> GetMethods(Assembly assembly) =>
        assembly.GetTypes().SelectMany(type => type.GetMembers(Everything).OfType<MethodBase>());

    private const BindingFlags Everything = BindingFlags.DeclaredOnly
        | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    // Looks in the IL code for a call of Add on a LanguageExt collection, followed by pop.
    private static bool DropsResultOfAdd(MethodBase method)
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        return Enumerable.Range(0, Math.Max(0, code.Length - 5)).Any(at =>
            code[at] == OpCodes.Call.Value && code[at + 5] == OpCodes.Pop.Value
            && ResolveCall(method, BitConverter.ToInt32(code, at + 1)) is { Name: "Add", DeclaringType: { } on }
            && on.Assembly == typeof(LanguageExt.Seq<>).Assembly);
    }

    private static MethodBase? ResolveCall(MethodBase from, int token)
    {
        try
        {
            var ofMethod = from.IsGenericMethod ? from.GetGenericArguments() : null;
            return from.Module.ResolveMethod(token, from.DeclaringType?.GetGenericArguments(), ofMethod);
        }
        catch (ArgumentException)
        {
            return null;        // these bytes are not the start of an instruction
        }
    }

    private static string GetName(MethodBase method) => $"{method.DeclaringType}.{method.Name}";
}
