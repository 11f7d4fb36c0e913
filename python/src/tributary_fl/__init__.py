"""Train with your own code in a Tributary campaign: `for task in tributary_fl.tasks(): ...`."""

from ._files import ModelMismatch, save
from ._loop import current_task, tasks
from ._process import prepare_process
from ._task import ErrorCode, Task

__all__ = ["ErrorCode", "ModelMismatch", "Task", "current_task", "save", "tasks"]

# On import, because a trainer may load its libraries and data for minutes before it asks for a task.
prepare_process()
