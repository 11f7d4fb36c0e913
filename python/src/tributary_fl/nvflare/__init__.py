"""Runs an unchanged NVFlare Client API script without a server: `python -m tributary_fl.nvflare SCRIPT`."""
