namespace RxRaft.Coordination;

/// <summary>Logs of earlier releases must give the same owners and jobs. So a changed rule or stored type needs a level.</summary>
public sealed class WorkerRecordingTests
{
    public static TheoryData<string> Releases => [.. StoredReleases.RecordedVersions];

    [Theory]
    [MemberData(nameof(Releases))]
    public void Workers_and_jobs_follow_the_rules_of_the_release(string version)
    {
        var workload = new Workload<WorkerTable>(WorkerStateMachine.Instance, WorkerCommandGenerator.Generate)
        {
            CheckDeterminism = StoredReleases.IsRecording,
        };

        var result = StoredReleases.UseRecordings(version, folder => UpgradeTest.Run(workload, folder, commandCount: 550));

        Assert.Empty(result.UntestedCommands);
    }
}
