using Microsoft.AspNetCore.Components;

namespace RxRaft.Samples.Playground;

/// <summary>A part of the page around a timeline. An event in one pane can change all others, so it renders the whole page.</summary>
public abstract class Pane : ComponentBase, IHandleEvent
{
    [Parameter, EditorRequired]
    public Workspace Workspace { get; set; } = null!;

    [Parameter, EditorRequired]
    public Viewer Viewer { get; set; } = null!;

    protected Player Player => Viewer.Player;

    protected Moment Moment => Viewer.Moment;

    public async Task HandleEventAsync(EventCallbackWorkItem item, object? arg)
    {
        await item.InvokeAsync(arg);
        Workspace.NotifyChanged();
    }
}
