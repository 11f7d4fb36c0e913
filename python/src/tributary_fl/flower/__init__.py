"""Runs an unchanged Flower ClientApp without a SuperLink: `python -m tributary_fl.flower MODULE:ATTRIBUTE`."""
