using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting.Work;

public sealed class WorkContextTests
{
    [Theory]
    [InlineData(true), InlineData(false)]
    public void Injection_outside_a_run_names_the_remedy_also_in_an_application_without_work(bool isNode)
    {
        var services = new ServiceCollection();
        if (isNode) services.AddRaft(_ => { });
        else services.AddRaftClient(_ => { });
        using var provider = services.BuildServiceProvider();
        using var scope = provider.CreateScope();

        var failure = Assert.Throws<InvalidOperationException>(scope.ServiceProvider.GetRequiredService<WorkContext>);

        Assert.Contains("inject it into the service that RxRaft runs", failure.Message);
    }
}
