"""The methods with which `Campaign` and `Results` hold, release and prioritize their work."""

import abc


class Queued(abc.ABC):
    """Work in the agent's queue, which `askee jobs` shows. Changes survive restarts of the agent."""

    def hold(self) -> None:
        """Starts no more tasks until `release` is called. Tasks that have begun finish."""
        self._schedule({"held": True})

    def release(self) -> None:
        """Lets held work continue."""
        self._schedule({"held": False})

    def set_priority(self, priority: int) -> None:
        """Sets the priority, from -100 to 100. Your jobs with a higher priority run first."""
        self._schedule({"priority": priority})

    @abc.abstractmethod
    def _schedule(self, change: dict[str, int]) -> None:
        """Applies a change to the campaigns that have not ended."""
