using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Reflection.Emit;

namespace RxRaft;

/// <summary>Finds the fields of a state that a query can read, in the intermediate language of its function.</summary>
/// <remarks>
/// Most states have a counter or an outbox beside their tables, which changes with each command. A query of a row must not run for that.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "It reads the body that runs, whatever the trimmer has changed")]
internal static class StateMembers
{
    private static readonly Dictionary<short, OpCode> Codes =
        typeof(OpCodes).GetFields().Select(field => field.GetValue(null)).OfType<OpCode>().ToDictionary(code => code.Value);

    /// <param name="function">Its first parameter is the state.</param>
    /// <returns>Null if it may read any, because it does more with the state than to get its members, or the program is native.</returns>
    public static FieldInfo[]? FindRead(Delegate function)
    {
        if (!System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeCompiled || !function.HasSingleTarget) return null;

        // A delegate may supply the first argument of its method: the instance, or that of an extension method.
        var method = function.Method;
        var state = function.Target is null ? 0 : 1;
        return method.DeclaringType is null || (function.Target is null && !method.IsStatic) ? null : FindRead(method, state, depth: 0);
    }

    private static FieldInfo[]? FindRead(MethodBase method, int argument, int depth)
    {
        if (depth > 2 || method.GetMethodBody()?.GetILAsByteArray() is not { } body) return null;

        List<FieldInfo> fields = [];
        var instructions = ReadInstructions(body).ToList();
        for (var i = 0; i < instructions.Count; i++)
        {
            if (GetArgument(instructions[i].Code, instructions[i].Operand) != argument) continue;
            if (FindReadByInstruction(method, instructions[i + 1], depth) is not { } read) return null;

            fields.AddRange(read);
        }

        return [.. fields];
    }

    /// <summary>Returns the fields that an instruction reads of the object on the stack; null if it does anything else with it.</summary>
    private static FieldInfo[]? FindReadByInstruction(MethodBase method, (OpCode Code, int Operand) instruction, int depth)
    {
        var (code, token) = instruction;
        var (ofType, ofMethod) = (method.DeclaringType!.GenericTypeArguments, method.IsGenericMethod ? method.GetGenericArguments() : []);
        if (code == OpCodes.Ldfld || code == OpCodes.Ldflda) return [method.Module.ResolveField(token, ofType, ofMethod)!];
        if (code != OpCodes.Call && code != OpCodes.Callvirt) return null;

        var called = method.Module.ResolveMethod(token, ofType, ofMethod)!;
        var isGetter = !called.IsStatic && (!called.IsVirtual || called.IsFinal) && called.GetParameters() is [];
        return isGetter ? FindRead(called, argument: 0, depth + 1) : null;
    }

    /// <summary>Returns the argument that an instruction loads or takes the address of; -1 for any other instruction.</summary>
    private static int GetArgument(OpCode code, int operand) =>
        code.Value >= OpCodes.Ldarg_0.Value && code.Value <= OpCodes.Ldarg_3.Value ? code.Value - OpCodes.Ldarg_0.Value
        : code.Name!.StartsWith("ldarg", StringComparison.Ordinal) ? operand
        : -1;

    private static IEnumerable<(OpCode Code, int Operand)> ReadInstructions(byte[] body)
    {
        for (var position = 0; position < body.Length;)
        {
            var isLong = body[position] == OpCodes.Prefix1.Value;
            var code = Codes[isLong ? (short)((body[position] << 8) | body[position + 1]) : body[position]];
            position += code.Size;
            var (operand, length) = code.OperandType switch
            {
                OperandType.InlineNone => (0, 0),
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => (body[position], 1),
                OperandType.InlineVar => (BitConverter.ToUInt16(body, position), 2),
                OperandType.InlineI8 or OperandType.InlineR => (0, 8),
                OperandType.InlineSwitch => (0, 4 + 4 * BitConverter.ToInt32(body, position)),
                _ => (BitConverter.ToInt32(body, position), 4),
            };
            position += length;
            yield return (code, operand);
        }
    }
}
