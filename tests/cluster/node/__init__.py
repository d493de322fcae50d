"""All that the suite does on a node, as root. The package is sent over SSH with each request, and is not installed."""
import json
import sys

from . import changes, guests, removal, state


def serve_request() -> None:
    """The arguments are a function's name and a JSON object of its arguments. Its result is printed as JSON."""
    name, arguments = sys.argv[1:]
    functions = vars(state) | vars(guests) | vars(changes) | vars(removal)
    print(json.dumps(functions[name](**json.loads(arguments))))
