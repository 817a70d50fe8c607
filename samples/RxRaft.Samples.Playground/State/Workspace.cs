using System.Globalization;
using System.Runtime.InteropServices.JavaScript;
using ReportProgress = System.Func<double, System.Threading.Tasks.Task>;

namespace RxRaft.Samples.Playground;

public enum Page { Playground, Lessons, Recordings }

/// <summary>Everything that the user has open, and what the user can do with it. The browser has one thread.</summary>
public sealed class Workspace
{
    private const int MaxBranches = 6;
    private const string TourPrefix = "lessons/";
    private const string MomentParameter = "&moment=";

    /// <summary>Time does not jump after a slow frame, or when a hidden tab returns.</summary>
    private static readonly TimeSpan MaxFrameDuration = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan WorkPerFrame = TimeSpan.FromMilliseconds(30);

    private readonly List<Viewer> branches = [];
    private int branchesCreated;
    private Viewer? branch;
    private Viewer? recordingViewer;
    private bool isRecordingPrepared;

    /// <summary>The last link to <see cref="branch"/> in the address bar. Going back to it must not drop the other branches.</summary>
    private string? ownLink;

    /// <summary>Raised when the page has to be rendered again.</summary>
    public event Action? Changed;

    public Page Page { get; private set; }

    /// <summary>The timeline that is shown, if any.</summary>
    public Viewer? Viewer => Page switch { Page.Playground => branch, Page.Lessons => Tour?.Viewer, _ => recordingViewer };

    /// <summary>The runs of the playground, the oldest first.</summary>
    public IReadOnlyList<Viewer> Branches => branches;

    public GuidedTour? Tour { get; private set; }

    public OpenedRecording? Recording { get; private set; }

    /// <summary>The state with which others are compared, if the user has pinned one. It may be from another timeline.</summary>
    public NodeMoment? Pinned { get; set; }

    public Notice? Notice { get; set; }

    /// <summary>The long work that is running. Replacing it cancels it.</summary>
    public Job? Job { get; private set; }

    public void NotifyChanged() => Changed?.Invoke();

    /// <summary>Does the work of one frame, and returns the time since the moment that is shown.</summary>
    public TimeSpan AdvanceFrame(TimeSpan realTime)
    {
        if (Viewer is not { Player: var player } viewer) return TimeSpan.Zero;

        if (Job is null && viewer.DraggedIndex is null)
        {
            var before = GetVisibleProgress();
            player.Advance((realTime < MaxFrameDuration ? realTime : MaxFrameDuration) / viewer.Slowdown);
            if (viewer.Search is { IsDone: false } search) search.Continue(WorkPerFrame);
            else if (viewer == recordingViewer && !isRecordingPrepared && !player.IsPlaying)
                isRecordingPrepared = !Recording!.Prepare(WorkPerFrame);
            if (GetVisibleProgress() != before) Changed?.Invoke();
        }

        return player.Time - player.Moment.Event.At;

        (int, bool, int?, int?) GetVisibleProgress() =>
            (player.Index, player.IsPlaying, viewer.Search?.NextIndex, Recording?.Warnings.Count);
    }

    /// <summary>Shows what the part of the address after '#' names: a page, a lesson or a run.</summary>
    public Task NavigateAsync(string fragment) => RunJobAsync("Simulating", async reportProgress =>
    {
        var isTour = fragment.StartsWith(TourPrefix, StringComparison.Ordinal);
        Page = isTour || fragment == "lessons" ? Page.Lessons : fragment == "recordings" ? Page.Recordings : Page.Playground;
        Tour = null;
        if (isTour) await OpenLessonAsync(fragment[TourPrefix.Length..], reportProgress);
        else if (Page == Page.Playground && fragment is not ("" or "playground") && fragment != ownLink)
            await OpenLinkAsync(fragment, reportProgress);
    });

    /// <summary>Executes a command in the playground, and returns whether that was possible. In the past it begins a branch.</summary>
    public async Task<bool> ExecuteAsync(string command)
    {
        if (Job is not null) return false;

        var isExecuted = false;
        await RunJobAsync("Branching", async reportProgress =>
        {
            if (!branch!.Player.IsAtEnd) await BranchOffAsync(reportProgress);
            ((Simulation)branch.Player.Timeline).Execute(command);
            branch.Player.SeekEnd();
            ShowLink();
            isExecuted = true;
        });
        return isExecuted;
    }

    /// <summary>Cancels the job. The address may name the run that it was opening, so it returns to the one that is shown.</summary>
    public void CancelJob()
    {
        Job = null;
        if (Page == Page.Playground && branch is not null) ShowLink();
        else Browser.SetAddress(Tour is null ? Page.ToString().ToLowerInvariant() : TourPrefix + Tour.Lesson.Id);
    }

    /// <summary>Continues from the moment that is shown, of a run or a lesson, in a new branch of the playground.</summary>
    public Task BranchOffAsync() => RunJobAsync("Branching", BranchOffAsync);

    public void SelectBranch(string name)
    {
        branch = branches.Single(candidate => candidate.Name == name);
        ShowLink();
    }

    public void StartWithNewSeed()
    {
        (Job, Notice) = (null, null);
        StartCluster((ulong)Random.Shared.Next(2, 100_000));
        ShowLink();
    }

    public async Task CopyLinkAsync()
    {
        ShowLink();
        var isCopied = await Browser.CopyAddressAsync();
        Notice = new((isCopied ? "Link copied." : "The link is in the address bar.") + " It opens this run at this moment.");
    }

    public Task OpenFilesAsync(int count, double bytes) => RunJobAsync("Reading the recording", async reportProgress =>
    {
        Page = Page.Recordings;
        Browser.SetAddress("recordings");
        if (count == 0) throw new RecordingException("No file could be read. Choose the files of a journal or of a failed swarm test.");
        if (bytes > RecordingLoader.MaxBytes)
            throw new RecordingException($"These files have more than {RecordingLoader.MaxBytes >> 20} MiB. Choose only the newest ones.");

        var files = new List<RecordingFile>();
        for (var i = 0; i < count; i++)
        {
            files.Add(await ReadFileAsync(i));
            await reportProgress(0);
        }

        Recording = await RecordingLoader.OpenAsync(files, reportProgress);
        (recordingViewer, isRecordingPrepared) = (new Viewer(new Player(Recording.Timeline)) { Slowdown = 20 }, false);
        recordingViewer.GoTo(Recording.StartIndex);
    });

    public void CloseRecording() => (Recording, recordingViewer) = (null, null);

    private static async Task<RecordingFile> ReadFileAsync(int index)
    {
        try
        {
            return new RecordingFile(await Browser.ReadFileAsync(index), Browser.TakeFileContent(index));
        }
        catch (JSException)
        {
            throw new RecordingException("A file could not be read. If its node is still writing it, open a copy.");
        }
    }

    private async Task OpenLessonAsync(string id, ReportProgress reportProgress)
    {
        var lesson = Lesson.All.FirstOrDefault(candidate => candidate.Id == id)
            ?? throw new ScriptException("The link names a lesson that does not exist. Choose one from the list.");
        Tour = new GuidedTour(lesson, await lesson.StartAsync(reportProgress));
        Tour.ShowStep(0);
    }

    private async Task OpenLinkAsync(string link, ReportProgress reportProgress)
    {
        // Some programs for mail and chat escape the punctuation of a link.
        var (parts, index) = (Uri.UnescapeDataString(link).Split(MomentParameter, 2), 0);
        if (parts.Length == 2 && !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out index))
            throw new ScriptException("The moment in the link is not a number. Copy the whole link again.");

        var viewer = AddBranch(await Simulation.FromLinkAsync(parts[0], reportProgress), "from a link");
        if (parts.Length == 2) viewer.GoTo(index);
        ownLink = link;
    }

    /// <summary>Starts a cluster at the moment its first leader is elected. The slider leads back to the election.</summary>
    private void StartCluster(ulong seed)
    {
        var player = AddBranch(Simulation.Create(seed), $"seed {seed}").Player;
        while (player.Moment.FindLeader() is null) player.StepForward();
        if (!Browser.PrefersReducedMotion()) player.Play();
    }

    private async Task BranchOffAsync(ReportProgress reportProgress)
    {
        var (origin, time) = (Viewer!, Viewer!.Player.Time);
        var simulation = await ((Simulation)origin.Player.Timeline).BranchAsync(origin.Player.Index, time, reportProgress);
        var viewer = AddBranch(simulation, Page == Page.Lessons ? "from a lesson" : $"branch at {EventText.FormatTime(time)}");
        (viewer.Selected, viewer.Slowdown, Page) = (origin.Selected, origin.Slowdown, Page.Playground);
        if (origin.Player.IsPlaying) viewer.Player.Play();
        origin.Player.Pause();
        Notice = new($"You are now in a new branch. The list of runs keeps the last {MaxBranches}.");
        ShowLink();
    }

    private Viewer AddBranch(Simulation simulation, string origin)
    {
        if (branches.Count == MaxBranches) branches.RemoveAt(branches[0] == branch ? 1 : 0);
        branches.Add(branch = new Viewer(new Player(simulation)) { Name = $"Run {++branchesCreated}, {origin}" });
        branch.Player.SeekEnd();
        return branch;
    }

    private void ShowLink()
    {
        var player = branch!.Player;
        Browser.SetAddress(ownLink = ((Simulation)player.Timeline).ToLink() + (player.IsAtEnd ? "" : MomentParameter + player.Index));
    }

    private async Task RunJobAsync(string title, Func<ReportProgress, Task> work)
    {
        var job = new Job(title);
        (Job, Notice) = (job, null);
        try
        {
            await work(ReportProgressAsync);
        }
        catch (Exception exception) when (exception is ScriptException or RecordingException or OperationCanceledException)
        {
            if (Job == job) Notice = new(exception.Message, IsError: true);
        }

        if (Job == job) Job = null;
        if (Job is null && Page == Page.Playground && branch is null) StartCluster(seed: 1);
        Changed?.Invoke();

        async Task ReportProgressAsync(double fraction)
        {
            job.Percent = (int)(100 * fraction);
            Changed?.Invoke();
            await Browser.YieldAsync();
            if (Job != job) throw new OperationCanceledException();
        }
    }
}

/// <summary>A message to the user. It stays until the next action.</summary>
public sealed record Notice(string Text, bool IsError = false);

/// <summary>Work that takes several frames.</summary>
public sealed class Job(string title)
{
    public string Title => title;

    public int Percent { get; set; }
}
