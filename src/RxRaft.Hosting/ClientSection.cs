using System.Linq;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>Remembers the section of a client, so that each module of an application can ask for that client.</summary>
internal sealed record ClientSection(IConfiguration Section, Type StateMachine, RaftClusterBuilder Builder)
{
    /// <remarks>Each call of <c>GetSection</c> returns another object, so this compares the paths and the values.</remarks>
    public static ClientSection? Find(IServiceCollection services, IConfiguration section, Type stateMachine) => services
        .Where(service => service.ServiceType == typeof(ClientSection))
        .Select(service => (ClientSection)service.ImplementationInstance!)
        .FirstOrDefault(added => added.StateMachine == stateMachine && added.Section.AsEnumerable().SequenceEqual(section.AsEnumerable()));
}
