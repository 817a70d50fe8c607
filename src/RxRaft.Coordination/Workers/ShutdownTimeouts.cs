using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

internal static class ShutdownTimeouts
{
    /// <summary>Returns how long the host waits for its services to stop, also in a simulation.</summary>
    public static TimeSpan GetShutdownTimeout(this IServiceProvider services)
    {
        var host = services.GetRequiredService<IOptions<HostOptions>>().Value;
        return services.GetRequiredService<IProcessEnvironment>().ShutdownTimeout ?? host.ShutdownTimeout;
    }
}
