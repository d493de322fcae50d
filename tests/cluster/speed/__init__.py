"""The parts of drain-speed."""
