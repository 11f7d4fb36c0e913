"""Writes the initial weights: python export.py. Run it after changing the model."""

from pathlib import Path

import tributary_fl

import task

tributary_fl.save(task.create_weights(), Path(__file__).with_name("model.safetensors"))
