"""Tests of the numbered statements of the MQTT standards. standards.py runs them."""
