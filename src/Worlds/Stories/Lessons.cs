namespace Reference.Worlds.Stories;

public static class Lessons
{
    /// <summary>All stories, from simple to hard.</summary>
    public static ImmutableArray<Lesson> All => [.. ZabLessons.All, .. KafkaLessons.All, .. GroupLessons.All];

    /// <summary>The story whose run the start page shows.</summary>
    public static Lesson Start => ZabLessons.All[1];
}
