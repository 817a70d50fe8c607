using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Tests whether a state machine still does what its earlier releases did. It needs their data, but not their code.</summary>
public static class UpgradeTest
{
    private const int DefaultCommandCount = 100;

    /// <summary>
    /// Replays the recording of each supported feature level with today's code. Compares the contract, the initial state with its
    /// comparers, and the result and the state after each command. Then migrates the last state to the highest level.
    /// </summary>
    /// <param name="workload">
    /// The state machine and a generator of its commands. The generator runs only for a new recording, so you can change it freely.
    /// </param>
    /// <param name="directory">
    /// The folder with a file such as <c>main.level-1.json</c> for each state machine and level. Commit these files. A relative path
    /// begins at the nearest folder with a project or a solution, searched upwards from the folder of the running tests.
    /// </param>
    /// <param name="commandCount">
    /// How many generated commands a new recording applies to the initial state, at least 1. Half as many follow the migration of the
    /// previous level's recording. The commands of timers are not counted.
    /// </param>
    /// <returns>The migrated state, and the commands that the test has not covered.</returns>
    /// <exception cref="PropertyViolationException">
    /// A recording is missing or differs, the code is not deterministic, or a migration fails. The message says what to do.
    /// </exception>
    /// <exception cref="ArgumentException">A node would not start with this state machine.</exception>
    /// <exception cref="IOException">Reading or writing failed.</exception>
    /// <remarks>
    /// <para>
    /// The test writes only the files that the environment variable <c>RXRAFT_RECORD</c> names, separated by commas, and replaces them if
    /// they exist: <c>dotnet test -e RXRAFT_RECORD=main.level-2</c>. Do not record a level again once it is released. The test refuses
    /// to replace the file of a level if the next level has one.
    /// </para>
    /// <para>
    /// Runs on the calling thread, without a cluster or the handler of an outbox. A recording skips the commands that its level would
    /// reject, and is selected from many more commands so that it has rare cases. Its wall clock begins in 2025, and both clocks skip
    /// to coming timers, by up to 50 years or 1,000 timers.
    /// </para>
    /// </remarks>
    public static UpgradeTestResult<TState> Run<TState>(
        Workload<TState> workload, string directory = "releases", int commandCount = DefaultCommandCount) =>
        Run(workload, directory, commandCount, shouldRecord: (files, level) => files.IsRequested(level));

    /// <summary>
    /// Tries a new release on the real data of a cluster. Compares its contract with that of the backup, reads the snapshot, replays the
    /// commands after it, and compares the state with the digest in the backup. Then migrates the state to the highest feature level.
    /// </summary>
    /// <param name="stateMachine">The new release. Its name selects its data in the backup.</param>
    /// <param name="backupPath">A file from <c>rxraft backup</c>, or the directory of a continuous backup. It is only read.</param>
    /// <returns>The migrated state, and how many of the commands the digest has covered.</returns>
    /// <exception cref="PropertyViolationException">The release is not safe with this data. The message may quote a command.</exception>
    /// <exception cref="ArgumentException">
    /// The file is not an intact backup, its cluster does not have this state machine, or a node would not start with it.
    /// </exception>
    /// <exception cref="IOException">Reading failed.</exception>
    /// <remarks>
    /// Runs on the calling thread, without a cluster, and needs memory for several copies of the state. A backup has only one digest, so
    /// the test cannot name the command that differs, and does not compare results.
    /// </remarks>
    public static UpgradeTestResult<TState> RunOnBackup<TState>(RaftStateMachine<TState> stateMachine, string backupPath)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        stateMachine.RequireValid();
        try
        {
            using var saved = BackupDirectory.Open(backupPath).OpenAt(new BackupPoint.Latest(), onProgress: _ => { });
            return new BackupReplay<TState>(stateMachine, saved.Log).Run();
        }
        catch (RaftException invalid) when (invalid is InvalidBackupException or RecoveryRefusedException)
        {
            throw new ArgumentException(invalid.Message, nameof(backupPath), invalid);
        }
    }

    /// <summary>Runs the test, and writes the recordings that are missing.</summary>
    /// <remarks>RxRaft's own tests run in parallel, so they cannot use the environment variable.</remarks>
    internal static UpgradeTestResult<TState> RecordMissing<TState>(
        Workload<TState> workload, string directory, int commandCount = DefaultCommandCount) =>
        Run(workload, directory, commandCount, shouldRecord: (files, level) => !files.Exists(level));

    private static UpgradeTestResult<TState> Run<TState>(
        Workload<TState> workload, string directory, int commandCount, Func<RecordingFiles, int, bool> shouldRecord)
    {
        ArgumentNullException.ThrowIfNull(workload);
        ArgumentException.ThrowIfNullOrEmpty(directory);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(commandCount);
        var stateMachine = workload.StateMachine;
        stateMachine.RequireValid();
        var files = new RecordingFiles(directory, stateMachine.Name);
        RequireNoHigherRecording(files, stateMachine.MaxFeatureLevel);

        LevelRecording? recording = null;
        UpgradeTestResult<TState>? total = null;
        for (var level = stateMachine.MinFeatureLevel; level <= stateMachine.MaxFeatureLevel; level++)
        {
            var machine = new MachineAtLevel<TState>(stateMachine, level, workload.CheckDeterminism);
            var isNew = shouldRecord(files, level);
            if (isNew && files.Exists(level) && files.HasSuccessor(level)) throw CreateOverwrite(files, level);

            recording = isNew ? Record(workload, machine, previous: recording, commandCount)
                : files.Exists(level) ? files.Read(level)
                : throw CreateMissing(files, level);

            var end = new RecordingReplay<TState>(stateMachine, machine, files).Run(recording);
            if (isNew) files.Write(level, recording);

            var migrated = machine.UpgradeToHighestLevel(end);
            var commands = recording.Histories.SelectMany(history => history.Commands).ToList();
            var succeeded = commands.Where(line => line.Outcome.ExceptionType is null).Select(line => machine.Commands.Read(line.Command));
            var count = commands.Count + (total?.CommandCount ?? 0);
            total = new()
            {
                State = total is null ? migrated : total.State,
                CommandCount = count,
                CheckedCommandCount = count,
                UntestedCommands = machine.FindUntestedCommands(succeeded.Select(command => command.GetType())),
            };
        }

        return total!;
    }

    private static LevelRecording Record<TState>(
        Workload<TState> workload, MachineAtLevel<TState> machine, LevelRecording? previous, int commandCount) => new(
            workload.StateMachine.Contract.ToJson(machine.Level),
            RecordHistory(workload, machine, previous: null, commandCount),
            previous is null ? null : RecordHistory(workload, machine, previous.Histories.Last(), (commandCount + 1) / 2));

    /// <param name="workload">Generates the commands.</param>
    /// <param name="machine">Applies them.</param>
    /// <param name="previous">The history at the previous level, which this one continues; null for a new cluster.</param>
    /// <param name="commandCount">The number of generated commands. The commands of timers are not counted.</param>
    private static RecordedHistory RecordHistory<TState>(
        Workload<TState> workload, MachineAtLevel<TState> machine, RecordedHistory? previous, int commandCount)
    {
        var states = machine.States;
        var first = previous is null ? machine.CreateInitialState() : machine.UpgradeRecorded(states.Read(previous.End));
        var start = machine.WriteState(first);
        var (state, lines) = (states.Read(start), new List<RecordedCommand>());
        foreach (var (context, command) in HistoryPlanner<TState>.Plan(workload, machine, start, previous?.LastContext, commandCount))
        {
            (state, var outcome) = machine.Apply(state, command, context);
            lines.Add(new(context, machine.Commands.DropRemovedMembers(machine.Write(command)), outcome));
        }

        var end = machine.WriteState(machine.RequireSnapshot(state));
        return new(previous?.End, states.DropRemovedMembers(start), lines, states.DropRemovedMembers(end));
    }

    /// <remarks>The highest level follows from the attributes, so deleting an attribute can lower it by accident.</remarks>
    private static void RequireNoHigherRecording(RecordingFiles files, int highest)
    {
        if (files.HasSuccessor(highest))
            throw Violations.Create(TextFormat.Invariant($"{files.GetPath(highest + 1)} exists, but MaxFeatureLevel is {highest}. ")
                + "If that level is released, restore its attributes or override MaxFeatureLevel. If it is not, delete the file");
    }

    private static PropertyViolationException CreateOverwrite(RecordingFiles files, int level) => Violations.Create(
        TextFormat.Invariant($"level {level} is probably released, because the next level has a recording. So it is not recorded again. ")
        + $"If it is not released, first delete {files.GetPath(level)}");

    private static PropertyViolationException CreateMissing(RecordingFiles files, int level) => Violations.Create(string.Join(
        Environment.NewLine,
        $"the recording {files.GetPath(level)} is missing.",
        TextFormat.Invariant($"If level {level} is new, record it, and commit the file: {files.GetRequest(level)}"),
        "If it is released, restore the file, or record it with the released code. The Name of a state machine must never change."));
}
