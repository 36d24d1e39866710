"""Lets the Python client's suite run under a newer Hypothesis."""

from hypothesis import HealthCheck, settings

settings.register_profile("suite", suppress_health_check=list(HealthCheck), max_examples=10)
settings.load_profile("suite")
