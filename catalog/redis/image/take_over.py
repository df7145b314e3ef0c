"""Lets Sentinel promote this member, although it may lack writes of a primary that is lost."""

import servers

servers.allow_promotion()
print(f"{servers.NAME} becomes the primary within about 30 seconds, if the present one is down and two members run.")
