namespace Reference.Worlds.Stories;

public static class Lessons
{
    /// <summary>All tutorials: first ZAB, then replication and the controller, then consumer groups.</summary>
    public static ImmutableArray<Lesson> All => [.. ZabLessons.All, .. KafkaLessons.All, .. GroupLessons.All];

    /// <summary>The tutorial that appears on the website's home page.</summary>
    public static Lesson OnHomePage => ZabLessons.All[1];
}
