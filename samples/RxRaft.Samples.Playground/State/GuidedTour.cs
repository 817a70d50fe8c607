namespace RxRaft.Samples.Playground;

/// <summary>A lesson on the page. Its current step follows from the position, so the slider also changes the step.</summary>
public sealed class GuidedTour(Lesson lesson, Tour tour)
{
    /// <summary>The speeds that a step may choose, the slowest first.</summary>
    private static readonly int[] Slowdowns = [200, 100, 50, 20, 5];

    private static readonly TimeSpan MaxStepDuration = TimeSpan.FromSeconds(6);

    public Lesson Lesson => lesson;

    public IReadOnlyList<TourStep> Steps => tour.Steps;

    public Viewer Viewer { get; } = new(new Player(tour.Simulation, isFixed: true));

    /// <summary>The index of the step that is playing or has just ended.</summary>
    public int StepIndex => Math.Min(Steps.Count - 1, Steps.Count(step =>
        step.LastIndex < Viewer.Player.Index || (step.LastIndex == Viewer.Player.Index && Viewer.Player.IsPlaying)));

    /// <summary>Plays from the position to the end of the step.</summary>
    public void Resume() => Viewer.Player.Play(Steps.FirstOrDefault(step => step.LastIndex > Viewer.Player.Index)?.LastIndex);

    /// <summary>Plays a step from its beginning, or shows its result to a user who prefers less motion.</summary>
    public void ShowStep(int index)
    {
        var step = Steps[index];
        Viewer.GoTo(Browser.PrefersReducedMotion() ? step.LastIndex : index == 0 ? 0 : Steps[index - 1].LastIndex);
        Viewer.Selected = step.Node?.ToString() ?? Viewer.Selected;
        if (Viewer.Player.Index == step.LastIndex) return;

        var duration = tour.Simulation[step.LastIndex].Event.At - Viewer.Player.Time;
        Viewer.Slowdown = Slowdowns.FirstOrDefault(slowdown => duration * slowdown <= MaxStepDuration, Slowdowns[^1]);
        Resume();
    }
}
