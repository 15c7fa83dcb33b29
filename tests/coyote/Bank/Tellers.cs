namespace Bank;

public static class Tellers
{
    public static Task[] Idle() => [Task.CompletedTask];
}
