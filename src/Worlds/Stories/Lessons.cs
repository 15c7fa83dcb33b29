namespace Reference.Worlds.Stories;

public static class Lessons
{
    /// <summary>All tutorials, from the easiest to the hardest.</summary>
    public static ImmutableArray<Lesson> All => [.. ZabLessons.All, .. KafkaLessons.All, .. GroupLessons.All];

    /// <summary>The tutorial that appears on the website's home page.</summary>
    public static Lesson Start => ZabLessons.All[1];
}
