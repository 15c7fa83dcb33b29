using Reference.Checking;
using Reference.Checking.Playing;

namespace Reference.Page.Playing;

/// <summary>A server, client or message that the user has clicked in the picture of a simulation.</summary>
/// <param name="Node">The node, or the receiver of the message, counted from 1.</param>
/// <param name="From">The sender of the message, or 0 for a node.</param>
public sealed record Thing(int Node, int From = 0)
{
    /// <summary>The keyboard shortcut that delays a message, so that other events happen before the message
    /// arrives.</summary>
    public const string DelayKey = "L";

    private static readonly (ChoiceKind Kind, string Key, string Label)[] Buttons =
    [
        (ChoiceKind.Deliver, "A", "Let it arrive"),
        (ChoiceKind.Drop, "D", "Drop"),
        (ChoiceKind.Stop, "S", "Stop"),
        (ChoiceKind.CutPower, "P", "Cut power"),
        (ChoiceKind.EmptyDisk, "E", "Empty disk"),
        (ChoiceKind.Restart, "R", "Restart"),
    ];

    /// <summary>Parses the value of the HTML attribute <c>data-thing</c>. Returns null if the value is empty.</summary>
    public static Thing? Parse(string text) => text.Split('-') switch
    {
        [var node, var from] => new(int.Parse(node), int.Parse(from)),
        _ => text is "" ? null : new(int.Parse(text)),
    };

    /// <summary>Returns the oldest message from the sender to the receiver, or null if none is in flight.</summary>
    public MessageInFlight? MessageIn(Picture picture) =>
        picture.InFlight.FirstOrDefault(message => message.From == From && message.To == Node);

    /// <summary>Returns the actions that the user can now apply to the selected node or message of a
    /// simulation.</summary>
    public IEnumerable<(string Key, string Label, Move Move)> Actions(Moment now) => Buttons.SelectMany(button =>
        now.Choices.Where(c => c.Choice.Kind == button.Kind && c.Choice.Node == Node && c.Choice.From == From)
            .Where(c => From > 0 || c.Choice.Kind is not (ChoiceKind.Deliver or ChoiceKind.Drop))
            .Take(1).Select(c => (button.Key, button.Label, c.Move)));
}
