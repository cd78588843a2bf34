from __future__ import annotations

from dataclasses import dataclass

from ._agent import Agent
from ._errors import AskeeError
from ._limits import Allowance


@dataclass(frozen=True)
class InvitedWork:
    purpose: str
    kind: str
    #: The highest limits of the valid invitations to this work. None if there is no invitation or the agent is too old.
    invited: Allowance | None


def invited_work(agent: Agent, invitation: str | None, purpose: str | None, kind: str | None) -> InvitedWork:
    """
    Determines a campaign's purpose and kind of work.

    Where `purpose` or `kind` is None, it is taken from the agent's valid invitations, which must agree on it.
    """
    valid = [one for one in agent.ask("GET", "/v1/invitations") if one["id"].startswith(invitation or "")]
    found = [one for one in valid if purpose in (None, one["purpose"])]
    found = [one for one in found if kind in one["kinds"]] or found
    kinds = list(dict.fromkeys(kind for one in found for kind in one["kinds"]))
    if purpose is None:
        if len({one["purpose"] for one in found}) != 1:
            text = (
                "say what the work is for with purpose=, or invite volunteers first: askee invite create"
                if not found
                else "there are several invitations: name one with invitation=. They are "
                + ", ".join(f"{one['id'][:8]} ({one['purpose']})" for one in found)
            )
            raise AskeeError("askee/which-invitation", text)
        if kind not in kinds and not (kind is None and len(kinds) == 1):
            text = f"the invitation asks for {', '.join(kinds)}: choose one of these with kind="
            raise AskeeError("askee/which-kind", text)
        purpose = found[0]["purpose"]
    kind = kind or (kinds[0] if len(kinds) == 1 else "scientific-compute")
    limits = [one["limits"] for one in found if kind in one["kinds"] and "limits" in one]
    if not limits:
        return InvitedWork(purpose, kind, None)
    hours = max(one["maxDurationHours"] for one in limits)
    return InvitedWork(purpose, kind, Allowance(max(one["ramMbMax"] for one in limits), hours * 3600))
