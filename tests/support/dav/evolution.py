"""Drives evolution-data-server, the calendar backend of Evolution and GNOME Calendar, as their windows do.

Usage: evolution.py PORT HOME_PATH ADDRESS. It performs one action for each line of input, and then prints that line.
"""
import os
import sys
import time

import gi

port, home, address = sys.argv[1:4]
sources = os.path.join(os.environ["HOME"], ".config/evolution/sources")
os.makedirs(sources)
for name in ("default", "other"):
    with open(f"{sources}/test-{name}.source", "w") as source:
        source.write(
            f"[Data Source]\nDisplayName={name}\nEnabled=true\nParent=caldav-stub\n"
            "[Calendar]\nBackendName=caldav\n"
            f"[Authentication]\nHost=127.0.0.1\nPort={port}\nMethod=none\n[Security]\nMethod=none\n"
            f"[WebDAV Backend]\nResourcePath={home}{name}/\nCalendarAutoSchedule=true\nEmailAddress={address}\n"
        )

for library, version in (("EDataServer", "1.2"), ("ECal", "2.0"), ("ICalGLib", "3.0")):
    gi.require_version(library, version)
from gi.repository import ECal, EDataServer, GLib, ICalGLib

registry = EDataServer.SourceRegistry.new_sync(None)
default, other = [
    ECal.Client.connect_sync(registry.ref_source(f"test-{name}"), ECal.ClientSourceType.EVENTS, 2, None)
    for name in ("default", "other")
]
NONE, ALL = ECal.OperationFlags.NONE, ECal.ObjModType.ALL


def event(uid):
    """The first refresh runs in the background."""
    while True:
        try:
            return default.get_object_sync(uid, None, None)[1]
        except GLib.Error:
            default.refresh_sync(None)
            time.sleep(0.5)


for line in sys.stdin:
    action, uid, *rest = line.split()
    if action == "accept":
        text = event(uid).as_ical_string().replace("\r\n ", "").replace("NEEDS-ACTION", "ACCEPTED")
        default.modify_object_sync(ICalGLib.Component.new_from_string(text), ALL, NONE, None)
    elif action == "leave":
        default.remove_object_sync(uid, rest[0], ECal.ObjModType.THIS_AND_FUTURE, NONE, None)
    else:
        flags = ECal.OperationFlags.DISABLE_ITIP_MESSAGE if rest else NONE
        other.create_object_sync(event(uid), flags, None)
        default.remove_object_sync(uid, None, ALL, flags, None)
    print(line.strip(), flush=True)
