// They need root, for owners and device files.
[assembly: Integration]
