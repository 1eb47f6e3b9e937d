"""python3-caldav for python-caldav.ts. It reads the account, then one call per line, and prints each outcome."""
import json
import sys
import traceback
from datetime import datetime
from urllib.parse import unquote

import caldav
import icalendar
from lxml import etree

CALDAV = "{urn:ietf:params:xml:ns:caldav}"

account = json.loads(sys.stdin.readline())
client = caldav.DAVClient(
    account["origin"], username=account["address"], password=account["password"], ssl_verify_cert=account["caFile"]
)
responses = []
client.session.hooks["response"].append(lambda response, **_: responses.append(response))
calendar = None


def discover():
    global calendar
    [calendar] = client.principal().calendars()


def create(uid, text):
    """Returns the status. The library's own save() has no precondition, and so would hide a repeated write."""
    headers = {"Content-Type": "text/calendar", "If-None-Match": "*"}
    return client.put(calendar.url.join(uid + ".ics"), text, headers).status


def changes(token):
    found = calendar.objects_by_sync_token(token)
    names = lambda exists: sorted(
        unquote(item.url.path).split("/")[-1].removesuffix(".ics")
        for item in found
        if bool(item.props.get("{DAV:}getetag")) == exists
    )
    return {"token": found.sync_token, "changed": names(True), "deleted": names(False)}


def invite(text, attendees):
    calendar.save_with_invites(text, attendees)


def inbox_items():
    return client.principal().schedule_inbox().get_items()


def inbox():
    return sorted(f"{item.icalendar_instance['METHOD']} {item.icalendar_component['UID']}" for item in inbox_items())


def acceptInInbox(uid):
    [item] = [item for item in inbox_items() if item.icalendar_component["UID"] == uid]
    item.accept_invite()


def acceptInCalendar(uid):
    event = calendar.event_by_uid(uid)
    event.change_attendee_status(partstat="ACCEPTED")
    event.save()


def events():
    def answers(event):
        attendees = event.get("ATTENDEE", [])
        listed = attendees if isinstance(attendees, list) else [attendees]
        return {attendee.removeprefix("mailto:"): attendee.params.get("PARTSTAT") for attendee in listed}

    found = [item.icalendar_component for item in calendar.events()]
    return sorted(({"uid": event["UID"], "answers": answers(event)} for event in found), key=lambda event: event["uid"])


def periods(text):
    [component] = icalendar.Calendar.from_ical(text).walk("VFREEBUSY")
    lines = component.to_ical().decode().replace("\r\n ", "").splitlines()
    return [period for line in lines if line.startswith("FREEBUSY") for period in line.split(":")[1].split(",")]


def whole_day(day):
    return [datetime.strptime(f"{day}{time}Z", "%Y%m%d%H%M%z") for time in ("0000", "2359")]


def ownBusyTimes(day):
    return periods(calendar.freebusy_request(*whole_day(day)).data)


def busyTimes(day, addresses):
    """Version 0.11 sends the request, but cannot read a schedule-response (RFC 6638 10.1)."""
    client.principal().freebusy_request(*whole_day(day), addresses)
    return {
        "".join(response.find(CALDAV + "recipient").itertext()).strip().removeprefix("mailto:"): periods(
            response.findtext(CALDAV + "calendar-data")
        )
        for response in etree.fromstring(responses[-1].content)
    }


for line in sys.stdin:
    name, *arguments = json.loads(line)
    responses.clear()
    try:
        outcome = {"result": globals()[name](*arguments)}
    except Exception:
        outcome = {"error": traceback.format_exc()}
    # A client's first request has no credentials.
    statuses = [response.status_code for response in responses if "Authorization" in response.request.headers]
    print(json.dumps({**outcome, "statuses": statuses}), flush=True)
