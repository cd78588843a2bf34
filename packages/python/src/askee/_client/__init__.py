"""The client: sends a job to the agent, follows it, and checks and returns its results."""
