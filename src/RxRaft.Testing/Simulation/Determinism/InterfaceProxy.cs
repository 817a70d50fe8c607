using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace RxRaft.Testing;

/// <summary>Implements an internal interface whose methods all return a value, and have no type parameters or ref parameters.</summary>
/// <remarks><c>DispatchProxy</c> of .NET 10 cannot do that if a type argument of the interface is internal to another assembly.</remarks>
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2077", Justification = Trimming.NotWhenTrimmed)]
internal abstract class InterfaceProxy
{
    private static readonly ConcurrentDictionary<(Type Parent, Type Contract), (Type Class, MethodInfo[] Methods)> Proxies = new();

    private MethodInfo[] methods = [];

    /// <summary>Called by the generated methods, each with its own number.</summary>
    public object? Dispatch(int number, object?[] arguments) => Invoke(methods[number], arguments);

    protected static T Create<T>(Type contract) where T : InterfaceProxy
    {
        var generated = Proxies.GetOrAdd((typeof(T), contract), static key => Generate(key.Parent, key.Contract));
        var proxy = (T)Activator.CreateInstance(generated.Class)!;
        proxy.methods = generated.Methods;
        return proxy;
    }

    protected abstract object? Invoke(MethodInfo method, object?[] arguments);

    private static (Type, MethodInfo[]) Generate(Type parent, Type contract)
    {
        var ignoresChecks = typeof(IgnoresAccessChecksToAttribute).GetConstructor([typeof(string)])!;
        var permissions = GetAssemblies(contract).Append(parent.Assembly).Distinct()
            .Select(assembly => new CustomAttributeBuilder(ignoresChecks, [assembly.GetName().Name]));
        var proxy = AssemblyBuilder.DefineDynamicAssembly(new("RxRaft.Proxy"), AssemblyBuilderAccess.RunAndCollect, permissions)
            .DefineDynamicModule("Proxy").DefineType("Proxy", TypeAttributes.Public, parent, [contract]);

        MethodInfo[] methods = [.. contract.GetInterfaces().Append(contract).SelectMany(type => type.GetMethods())];
        foreach (var (number, method) in methods.Index()) Implement(proxy, method, number);
        return (proxy.CreateType(), methods);
    }

    private static IEnumerable<Assembly> GetAssemblies(Type type) => type.GetElementType() is { } item
        ? GetAssemblies(item)
        : type.GenericTypeArguments.SelectMany(GetAssemblies).Append(type.Assembly);

    /// <summary>Generates <c>return (TResult)Dispatch(number, [first, second])</c>.</summary>
    private static void Implement(TypeBuilder proxy, MethodInfo method, int number)
    {
        Type[] parameters = [.. method.GetParameters().Select(parameter => parameter.ParameterType)];
        var own = proxy.DefineMethod(method.Name, MethodAttributes.Public | MethodAttributes.Virtual, method.ReturnType, parameters);
        proxy.DefineMethodOverride(own, method);

        var code = own.GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Ldc_I4, number);
        code.Emit(OpCodes.Ldc_I4, parameters.Length);
        code.Emit(OpCodes.Newarr, typeof(object));
        foreach (var (position, type) in parameters.Index())
        {
            code.Emit(OpCodes.Dup);
            code.Emit(OpCodes.Ldc_I4, position);
            code.Emit(OpCodes.Ldarg, (short)(position + 1));
            code.Emit(OpCodes.Box, type);
            code.Emit(OpCodes.Stelem_Ref);
        }

        code.Emit(OpCodes.Call, typeof(InterfaceProxy).GetMethod(nameof(Dispatch))!);
        code.Emit(OpCodes.Unbox_Any, method.ReturnType);
        code.Emit(OpCodes.Ret);
    }
}
