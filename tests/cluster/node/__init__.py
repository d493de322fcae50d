"""All that the suite does on a node, as root. The package is sent over SSH with each request, and is not installed."""
import importlib
import json
import sys

# `state` is asked every second, so the others are loaded only if it lacks the function.
MODULES = ("state", "guests", "changes", "removal", "timing", "load")


def serve_request() -> None:
    """The arguments are a function's name and a JSON object of its arguments. Its result is printed as JSON."""
    name, arguments = sys.argv[1:]
    modules = (importlib.import_module(f".{module}", __name__) for module in MODULES)
    function = next(getattr(module, name) for module in modules if hasattr(module, name))
    print(json.dumps(function(**json.loads(arguments))))
