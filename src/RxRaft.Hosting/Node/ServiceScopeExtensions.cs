using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

internal static class ServiceScopeExtensions
{
    /// <summary>Runs a service of the application in a new scope. The task also fails if creating or disposing it throws.</summary>
    public static async Task RunAsync<T>(this IServiceScopeFactory scopes, Func<T, Task> run) where T : notnull
    {
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false)) await run(scope.ServiceProvider.GetRequiredService<T>()).ConfigureAwait(false);
    }
}
