"""Turns the results of the other tools into tables and a chart."""
