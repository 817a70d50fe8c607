using System.Linq;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>Lets RxRaft.AspNetCore add its services, if the application has that package and a web server.</summary>
/// <remarks>
/// <c>MapRaft</c> is too late to add a service, and this package must not depend on ASP.NET Core. A further call that users must make
/// would be missed only on the day without a quorum. So the package is found by its name.
/// </remarks>
internal static class WebIntegration
{
    public static void AddTo(IServiceCollection services)
    {
        if (!services.Any(service => service.ServiceType.FullName == "Microsoft.AspNetCore.Hosting.Server.IServer")) return;

        Type.GetType("RxRaft.AspNetCore.EarlyStart, RxRaft.AspNetCore")?.GetMethod("AddTo")!.Invoke(null, [services]);
    }
}
