using RxRaft.Releases.Upgrade;

if (args is not [var previousVersion, var previousFolder, var currentVersion, var currentFolder])
{
    Console.Error.WriteLine("Usage: RxRaft.Releases.Upgrade PREVIOUS-VERSION FOLDER VERSION FOLDER; or run .ci/previous-release");
    return 2;
}

using var deployment = new Deployment();
var scenario = new UpgradeScenario(deployment, new(previousVersion, previousFolder), new(currentVersion, currentFolder));
try
{
    await scenario.RunAsync();
    Console.WriteLine($"previous-release: {previousVersion} and {currentVersion} work together");
    return 0;
}
catch (Exception failure)
{
    deployment.ReportFailure();
    Console.WriteLine($"previous-release: failed in the step '{scenario.Step}':");
    Console.WriteLine(failure is CheckException ? failure.Message : failure);
    return 1;
}
