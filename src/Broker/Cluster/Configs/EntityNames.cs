using System.Text;

namespace Reference.Broker.Cluster;

/// <summary>Spells the name of a user, a client or an address as Kafka does in the path of a znode.</summary>
internal static class EntityNames
{
    /// <summary>Stands for everybody without an entry. No name is spelt like this, since brackets are
    /// escaped.</summary>
    public const string Default = "<default>";

    /// <summary>Escapes every byte as <c>%XX</c>, except letters, digits and <c>._-</c>.</summary>
    public static string Encode(string name)
    {
        var text = new StringBuilder(name.Length);
        foreach (var b in Encoding.UTF8.GetBytes(name))
        {
            if (char.IsAsciiLetterOrDigit((char)b) || (char)b is '.' or '_' or '-') text.Append((char)b);
            else text.Append('%').Append(Convert.ToHexString([b]));
        }
        return text.ToString();
    }

    public static string Decode(string spelt) => Uri.UnescapeDataString(spelt.Replace('+', ' '));

    /// <summary>Returns whether a znode can have this name.</summary>
    public static bool CanBeStored(string name) => name is not ("" or "." or "..");
}
