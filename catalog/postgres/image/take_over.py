"""Makes this member the first primary without waiting for the missing members, which may have later commits."""

import sys

import files
import first_primary
import settings

with first_primary.connect() as client:
    candidates = first_primary.read_candidates(client)
    if settings.NAME not in candidates:
        sys.exit(f"{settings.NAME} is not waiting for other members: see its log")
    if first_primary.latest(candidates) != settings.NAME:
        sys.exit(f"{first_primary.latest(candidates)} has the latest data of the members that are there: run this in its task")
    if not files.exist():
        sys.exit("None of the members that are there has data: bring another one back, or restore a backup")
    first_primary.become_first(client, candidates)
print(f"{settings.NAME} becomes the primary.")
