[assembly: Slow]
