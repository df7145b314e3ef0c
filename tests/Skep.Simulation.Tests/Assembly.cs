[assembly: Integration]
