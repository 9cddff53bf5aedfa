"""The client for asyncio. It is also the source of `_blocking`: see frontend/clients/codegen.py."""
