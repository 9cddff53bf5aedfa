"""All rows, in the order in which they run. Those that compare a whole list with the seed come before any write."""

from . import bulk, busy, imports, lists, preorders, reads, reports, visits, writes

MODULES = [visits, reads, lists, reports, writes, bulk, imports, busy, preorders]
ROWS = [row for module in MODULES for row in module.ROWS]
