// Root is for owners and device files.
[assembly: Needs(Need.Root, "attr", "acl")]
