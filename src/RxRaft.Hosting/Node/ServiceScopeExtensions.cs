using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace RxRaft.Hosting;

internal static class ServiceScopeExtensions
{
    /// <summary>Lets the services in the scope of an execution inject its <see cref="WorkContext"/>.</summary>
    public static void AddWorkContext(this IServiceCollection services)
    {
        services.TryAddScoped<ExecutionScope>();
        services.TryAddScoped(provider => provider.GetRequiredService<ExecutionScope>().Context ?? throw new InvalidOperationException(
            $"A {nameof(WorkContext)} exists only in the scope that RxRaft creates for an execution of your work: "
            + "inject it into the service that RxRaft runs, do not register that service as a singleton, "
            + "and pass the context on to scopes of your own"));
    }

    /// <summary>Runs a service of the application in a new scope. The task also fails if creating or disposing it throws.</summary>
    /// <param name="context">Null for code that is no run of supervised work.</param>
    public static async Task RunAsync<T>(this IServiceScopeFactory scopes, Func<T, Task> run, WorkContext? context = null) where T : notnull
    {
        var scope = scopes.CreateExecutionScope(context);
        await using (scope.ConfigureAwait(false))
            await run(LeaseScope.CreateOutside(scope.ServiceProvider.GetRequiredService<T>)).ConfigureAwait(false);
    }

    /// <inheritdoc cref="RunAsync" path="/param"/>
    public static AsyncServiceScope CreateExecutionScope(this IServiceScopeFactory scopes, WorkContext? context)
    {
        var scope = scopes.CreateAsyncScope();
        if (context is not null) scope.ServiceProvider.GetRequiredService<ExecutionScope>().Context = context;
        return scope;
    }

    private sealed class ExecutionScope
    {
        public WorkContext? Context { get; set; }
    }
}
