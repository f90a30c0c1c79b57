"""Takes the presence subscriptions of sessions, and pushes who is online in their channels.

A *view* is one channel in one session's subscription, and a *row* is an update of a view. A change
makes a view *stale*. Before the session gets the view's row, a *check* reads the user's
permissions, and in a group also the version of the members. If the row may be newer than these
permissions, the check reads them again. So nobody sees a change after a block or a removal.

Most checks need no request, because `Reads` caches the permissions and follows their changes. Such
a change makes its views stale too. Without changes, a subscription needs one check an hour.

The user's budget pays for checks and rows, and the checks of a user over the budget wait.
"""

from __future__ import annotations

from functools import partial
from typing import Final

from zmqim import limits
from zmqim.chat.channels import members_channel, named_in
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.access.model import LAST_SEEN_CHANGED, ChannelAccess
from zmqim.chat.features.last_seen.model import LastSeen
from zmqim.chat.features.members.model import MembersPage, MembersQuery
from zmqim.chat.features.messages.permissions import MEMBER_TYPES
from zmqim.errors import WireError
from zmqim.gateway.budgets.ledger import Budgets
from zmqim.gateway.budgets.prices import (
    BYTES_PER_WORK,
    PRESENCE_WORK,
    PUSH_WORK,
    REQUEST_WORK,
    ROW_WORK,
)
from zmqim.gateway.counters import Counters
from zmqim.gateway.gaps.positions import PartitionPositions
from zmqim.gateway.partitions.refusals import ApiProblem
from zmqim.gateway.presence.blockers import BLOCKS_WAIT_MS
from zmqim.gateway.presence.departures import Departures
from zmqim.gateway.presence.events import Row, channels_in, error_event, rows_event
from zmqim.gateway.presence.people import People, Person
from zmqim.gateway.presence.reads import Reads
from zmqim.gateway.presence.rights import TYPES_OF_TWO, blocks_of, is_blocked, shows_presence
from zmqim.gateway.presence.views import Group, Subscription, View
from zmqim.gateway.requests.contact import Contact
from zmqim.gateway.requests.requests import Numbers, Requests
from zmqim.gateway.requests.routers import Routers
from zmqim.gateway.requests.system_uids import SystemUids
from zmqim.gateway.sessions.sessions import OPEN, GatewaySession, Sessions
from zmqim.gateway.wheel import Wheel
from zmqim.ids import Channel
from zmqim.topology.ring.document import RingDocument

WATCHED_MEMBERS_MAX: Final = 1_000
"""Maximum number of members per group whose presence a subscription gets. When reached: the group's
row has `more`. Topic: presence."""
WATCHED_MAX: Final = 500_000
"""Maximum number of subscribed channels and watched members, per gateway process. When reached: the
gateway refuses larger subscriptions."""
CHECK_PAUSE_MS: Final = 500
"""Minimum time between two rounds of checks, per session. The changes gather meanwhile."""
FOLLOW_MS: Final = 2_000
"""Interval at which a gateway asks the partitions with new entries which permissions have
changed."""
FORGET_MS: Final = 3_600_000
"""Interval at which a gateway forgets all permissions, and reads those that it still needs."""
RECHECK_MS: Final = 120_000
"""Time over which these reads spread. Beside a leader that reports no changes, it is the interval
of the checks."""
DOUBT_SPREAD_MS: Final = 10_000
"""Time over which the checks of all subscriptions spread, after the gateway has missed changes."""
UIDS_PER_EVENT_MAX: Final = 1_000
"""Maximum number of uids in one event of presence. When reached: a further event follows."""
_CHECK_WORK: Final = 3 * ROW_WORK


class Subscriptions:
    """The subscriptions of all sessions."""

    def __init__(
        self,
        sessions: Sessions,
        requests: Requests,
        routers: Routers,
        contact: Contact,
        system: SystemUids,
        wheel: Wheel,
        numbers: Numbers,
        budgets: Budgets,
        counters: Counters,
        ring: RingDocument,
        positions: PartitionPositions,
    ) -> None:
        self.is_offered = False
        self.shows_last_seen = False
        self.wall_offset_ms = 0
        self.people: People = People(routers, contact, wheel, numbers, self._person_changed)
        self.reads: Reads = Reads(requests, wheel, ring, self._rights_changed)
        self.size = 0
        """Number of views, and of members in groups."""
        self._sessions = sessions
        self._requests = requests
        self._system = system
        self._wheel = wheel
        self._budgets = budgets
        self._counters = counters
        self._positions = positions
        self._departures = Departures(self.reads)
        self._forgets_at = 0
        """The end of the present FORGET_MS, or 0 while the gateway follows no changes."""
        self._by_session: dict[int, Subscription] = {}
        self._watchers: dict[str, dict[View | Group, None]] = {}
        self._groups: dict[Channel, Group] = {}
        self._hidden: dict[Channel, dict[View, None]] = {}
        """The views that show nothing, because their users lack the permission."""
        self._by_members: dict[Channel, dict[View, None]] = {}
        """All views of groups, by the channel that has the members."""
        sessions.on_end.append(self._session_ended)

    # ---- subscriptions -----------------------------------------------------------------------

    def offer(self, now: int, is_offered: bool, shows_last_seen: bool) -> None:
        """Apply the settings of the topology. If they have changed, check all subscriptions."""
        if (is_offered, shows_last_seen) != (self.is_offered, self.shows_last_seen):
            self.is_offered, self.shows_last_seen = is_offered, shows_last_seen
            self._doubt_all(now)

    def hand_over(self, uid: str) -> bytes:
        """Return the cached permissions of a user who reconnects to another gateway."""
        return self._departures.give(uid)

    def take_over(self, now: int, data: bytes) -> None:
        """Cache the result of another gateway's `hand_over`."""
        if data:
            self._departures.take(data)
            self._begin_following(now)

    def subscribe(self, now: int, session: GatewaySession, data: bytes) -> None:
        """Replace the channels of a session with those in the EVENT's `data`, and charge its user.
        Channels that stay keep their views. A refusal leaves the earlier channels."""
        self._budgets.charge(now, session.uid, REQUEST_WORK + 4 * len(data) // BYTES_PER_WORK)
        subscription = self._by_session.get(session.number) or Subscription(session, now)
        try:
            channels = self._accepted(subscription, data)
        except WireError as error:
            self._counters.count("subscriptions_refused")
            self._sessions.tell(session, error_event(str(error), now + self.wall_offset_ms))
            return
        if session.number not in self._by_session:
            self._by_session[session.number] = subscription
            self._wheel.add(now + RECHECK_MS, self._recheck, session.number)
            self._begin_following(now)
        for view in list(subscription.views.values()):
            if channels.get(view.channel) != view.shown_id:
                self._remove(view)
        for channel, shown_id in channels.items():
            if channel not in subscription.views:
                self._add(now, View(subscription, channel, shown_id))

    def _add(self, now: int, view: View) -> None:
        """Add a view to its subscription, and schedule its first check. Index a group's view by the
        channel that has the members."""
        view.subscription.views[view.channel] = view
        self.size += 1
        if not view.peer:
            self._by_members.setdefault(members_channel(*view.channel), {})[view] = None
        self._mark_stale(now, view)

    def _accepted(self, subscription: Subscription, data: bytes) -> dict[Channel, str]:
        """Return the channels of a new subscription, or raise `WireError` with the reason."""
        if not self.is_offered:
            raise WireError("presence needs a listener with me = true, and tokens that are checked")
        uid = subscription.session.uid
        channels = channels_in(data, uid)
        if not all(self._system.tenants.allows([uid], one) for one in channels):
            raise WireError("a channel of the subscription belongs to another tenant")
        growth = len(channels) - len(subscription.views)
        if growth > 0 and self.size + growth > WATCHED_MAX:
            raise WireError("this gateway watches too many users: call /me/online instead")
        return channels

    def recheck(self, now: int, channel_type: int, channel_id: str) -> None:
        """Check the views of a channel whose members or permissions a push may have changed. These
        are the views without the permission so far, and all views of a group."""
        channel = channel_type, channel_id
        group = self._groups.get(channel)
        if channel in self._hidden:
            for view in self._hidden[channel]:
                self._mark_stale(now, view)
        if group is not None:
            for view in group.views:
                self._mark_stale(now, view)

    def _subscriptions_of(self, uid: str) -> list[Subscription]:
        numbers = [session.number for session in self._sessions.of_uid(uid)]
        return [self._by_session[number] for number in numbers if number in self._by_session]

    def _session_ended(self, session: GatewaySession) -> None:
        """Remove a closed session's views. Remember their channels, so that the user's next gateway
        can take over the cached permissions."""
        subscription = self._by_session.pop(session.number, None)
        if subscription is not None:
            self._departures.remember(session.uid, list(subscription.views))
            for view in list(subscription.views.values()):
                self._remove(view)

    def _remove(self, view: View) -> None:
        """Remove a view from its subscription and from all indexes, and cancel its check."""
        subscription = view.subscription
        del subscription.views[view.channel]
        subscription.stale.pop(view, None)
        subscription.rows.pop(view, None)
        if view.is_checking:
            subscription.checking -= 1
        view.is_over = True
        self.size -= 1
        self._detach(view)
        if not view.peer:
            channel = members_channel(*view.channel)
            del self._by_members[channel][view]
            if not self._by_members[channel]:
                del self._by_members[channel]

    # ---- changes of rights -------------------------------------------------------------------

    def _begin_following(self, now: int) -> None:
        """Start to poll the partitions for changed permissions, unless this runs already
        (`_forgets_at` is not 0)."""
        if not self._forgets_at:
            self._forgets_at = now + FORGET_MS
            self._wheel.add(now + FOLLOW_MS, self._follow, None)

    def _follow(self, now: int, _: None) -> None:
        """Poll the partitions for changed permissions, and clear the cache each FORGET_MS. Runs on
        a timer, which stops at such a clearing if no subscription is left."""
        if now >= self._forgets_at:
            self.reads.forget(now)
            self._forgets_at = now + FORGET_MS if self._by_session else 0
        if self._forgets_at and not self._sessions.draining:
            if self._by_session:  # Otherwise the next check brings the report.
                self.reads.follow(now, self._positions.index_of)
            self._wheel.add(now + FOLLOW_MS, self._follow, None)

    def _rights_changed(self, now: int, subjects: list[Channel] | None) -> None:
        """Mark the views as stale that changed subjects concern. A subject is a user's last seen, a
        group, a pair of users ("a@b"), or one user. None means that changes were missed, so all
        views are checked."""
        if subjects is None:
            self._doubt_all(now)
            return
        for kind, name in subjects:
            if kind == LAST_SEEN_CHANGED:
                self._time_stored(now, name)
            elif kind not in TYPES_OF_TWO:
                for view in self._by_members.get((kind, name), {}):
                    self._mark_stale(now, view)
            elif "@" in name:
                self._pair_changed(now, name)
            else:
                self._user_changed(now, name)

    def _time_stored(self, now: int, uid: str) -> None:
        """Check the views of an offline user whose last seen was just stored, unless a router has
        already told when the user left."""
        person = self.people.by_uid.get(uid)
        if person is not None and not person.is_online and person.left_at is None:
            self._user_changed(now, uid)

    def _pair_changed(self, now: int, name: str) -> None:
        """Check the views of the direct chats between the two users in `name`. These include their
        agent channels, which use the person channel's blocks."""
        one, _, other = name.partition("@")
        agent = int(ChannelType.AGENT)
        channels = [(int(ChannelType.PERSON), name), (agent, name), (agent, f"{other}@{one}")]
        for subscription in self._subscriptions_of(one) + self._subscriptions_of(other):
            for channel in channels:
                if channel in subscription.views:
                    self._mark_stale(now, subscription.views[channel])

    def _user_changed(self, now: int, uid: str) -> None:
        """Check the views that show a user whose blocks or last seen have changed."""
        for watcher in self._watchers.get(uid, {}):
            if isinstance(watcher, View):
                self._mark_stale(now, watcher)
            elif uid in watcher.online:
                for view in watcher.views:
                    self._doubt(now, view, {uid})

    def _doubt(self, now: int, view: View, members: set[str]) -> None:
        """Mark a view as stale, and let its next check read the blocks of `members` again."""
        if view.blockers is not None:
            view.blockers.doubt(members - {view.subscription.session.uid})
        self._mark_stale(now, view)

    def _doubt_all(self, now: int) -> None:
        """Schedule a full check of every subscription, spread over DOUBT_SPREAD_MS."""
        for place, subscription in enumerate(self._by_session.values()):
            if not subscription.is_doubted:
                subscription.is_doubted = True
                due = now + place * DOUBT_SPREAD_MS // len(self._by_session)
                self._wheel.add(due, self._check_all, subscription)

    def _recheck(self, now: int, number: int) -> None:
        """Each RECHECK_MS, check all views of the session with this number, if the cached
        permissions were dropped since its last such check. This finds changes that no partition has
        reported."""
        subscription = self._by_session.get(number)
        if subscription is not None:
            if subscription.checked_at <= self.reads.doubted_at:
                subscription.checked_at = now
                for view in subscription.views.values():
                    if view.group is not None and view.blockers is not None:
                        view.blockers.recheck(view.group.online - {subscription.session.uid})
                    self._mark_stale(now, view)
            self._wheel.add(now + RECHECK_MS, self._recheck, number)

    def _check_all(self, now: int, subscription: Subscription) -> None:
        """Mark all views of a subscription as stale, and read the blocks of their online members
        again, because changes were missed."""
        subscription.is_doubted = False
        for view in subscription.views.values():
            self._doubt(now, view, set() if view.group is None else view.group.online)

    # ---- rounds ------------------------------------------------------------------------------

    def _mark_stale(self, now: int, view: View) -> None:
        """Queue a view for a check in its subscription's next round."""
        view.subscription.stale[view] = None
        self._plan_round(now, view.subscription)

    def _plan_round(self, now: int, subscription: Subscription) -> None:
        """Set the timer for a subscription's next round of checks, at least CHECK_PAUSE_MS after
        the last round."""
        if not subscription.has_timer:
            subscription.has_timer = True
            self._wheel.add(max(now, subscription.rests_until), self._round, subscription)

    def _round(self, now: int, subscription: Subscription) -> None:
        """Send the finished rows that have waited for a slower check, and begin the checks of the
        stale views. Postpone both while the connection accepts no bytes, or the user is over the
        budget."""
        session = subscription.session
        subscription.has_timer = False
        if session.phase is not OPEN or self._sessions.draining:
            return
        subscription.rests_until = now + CHECK_PAUSE_MS
        if session.outbound.writable and self._budgets.is_light(now, session.uid):
            self._send_rows(now, subscription)
            views = [view for view in subscription.stale if not view.is_checking]
            self._budgets.charge(now, session.uid, len(views) * _CHECK_WORK)
            self._counters.count("presence_checks", len(views))
            for view in views:
                del subscription.stale[view]
                view.is_checking = True
                subscription.checking += 1
                self.reads.access(now, session.uid, view.channel, partial(self._access_read, view))
        if subscription.stale or subscription.rows:
            self._plan_round(now, subscription)

    def _offer_row(self, now: int, view: View, row: Row | None) -> None:
        """End the check with `row`. But if the row may show a change that came after the read of
        permissions, hold it and read them again. That may be so in a view's first row, or if the
        view is stale again."""
        may_be_newer = view.is_new or view in view.subscription.stale
        view.is_new = False
        if row is None or not may_be_newer or view.shows_nothing:
            self._end_check(now, view, row)
            return
        view.held_row = row
        uid = view.subscription.session.uid
        self._budgets.charge(now, uid, _CHECK_WORK)
        self.reads.access(now, uid, view.channel, partial(self._access_read, view))

    def _end_check(self, now: int, view: View, row: Row | None) -> None:
        """End a view's check with its row, if any. Send the rows once no other check is running."""
        subscription = view.subscription
        view.is_checking = False
        view.held_row = None
        subscription.checking -= 1
        if row is not None:
            subscription.rows[view] = row
        if not subscription.checking and subscription.session.outbound.writable:
            self._send_rows(now, subscription)
        elif subscription.rows:
            self._plan_round(now, subscription)

    def _retry_check(self, now: int, view: View) -> None:
        """End a check whose read has failed, and mark the view as stale again. If this loses a held
        row, the next row must tell everything."""
        if view.held_row is not None:
            view.forget_rows()
        self._end_check(now, view, None)
        self._mark_stale(now, view)

    def _send_rows(self, now: int, subscription: Subscription) -> None:
        """Push the finished rows, split into events of at most about UIDS_PER_EVENT_MAX uids."""
        rows: list[Row] = []
        count = 0
        for row in subscription.rows.values():
            size = 1 + len(row.uids or row.came or ()) + len(row.left or ())
            if rows and count + size > UIDS_PER_EVENT_MAX:
                self._push(now, subscription.session, rows, count)
                rows, count = [], 0
            rows.append(row)
            count += size
        if rows:
            self._push(now, subscription.session, rows, count)
        subscription.rows.clear()

    def _push(self, now: int, session: GatewaySession, rows: list[Row], count: int) -> None:
        """Send a session one EVENT with rows, and charge its user for their `count` of rows and
        uids."""
        self._budgets.charge(now, session.uid, PUSH_WORK + count * PRESENCE_WORK)
        self._counters.count("presence_events")
        self._sessions.tell(session, rows_event(rows, now + self.wall_offset_ms))

    # ---- checks ------------------------------------------------------------------------------

    def _access_read(self, view: View, now: int, access: ChannelAccess | None) -> None:
        """Continue a check with the user's permissions, or retry it if they could not be read
        (None). An agent channel also needs the blocks between its two users, which their person
        channel has."""
        if view.is_over:
            return
        if access is None:
            self._retry_check(now, view)
            return
        uid, blocks = view.subscription.session.uid, blocks_of(view.channel)
        may_see = self.is_offered and view.peer != uid and shows_presence(view.channel[0], access)
        if may_see and blocks is not None:
            self.reads.access(now, uid, blocks, partial(self._blocks_read, view))
        else:
            self._take_right(now, view, may_see)

    def _blocks_read(self, view: View, now: int, access: ChannelAccess | None) -> None:
        """Continue an agent channel's check: the user may see the peer unless the peer has blocked
        the user. Retry the check if the read failed (None)."""
        if view.is_over:
            return
        if access is None:
            self._retry_check(now, view)
        else:
            self._take_right(now, view, not is_blocked(access))

    def _take_right(self, now: int, view: View, may_see: bool) -> None:
        """Continue a check once it is known whether the user may see the channel's presence.
        Without the permission, the row shows nobody. With it, release a row that waited for this
        second read, or else go on to the peer's state or the group's members."""
        if not may_see:
            self._detach(view)
            self._hidden.setdefault(view.channel, {})[view] = None
            self._end_check(now, view, view.peer_row(False, 0))
            return
        if view.held_row is not None:
            self._end_check(now, view, view.held_row)
            return
        if not view.is_allowed:
            self._attach(now, view)
        if view.group is None:
            self._check_peer(now, view)
        else:
            view.group.waiting[view] = None
            self._read_members_soon(now, view.group)

    def _check_peer(self, now: int, view: View) -> None:
        """Make the row of a direct chat. First wait for the peer's online state, and read the
        peer's last seen if the row needs it."""
        person = self.people.by_uid[view.peer]
        view.awaits_peer = not person.is_known
        if view.awaits_peer:
            return
        if person.is_online or not self.shows_last_seen:
            self._offer_row(now, view, view.peer_row(person.is_online, 0))
        else:
            self._budgets.charge(now, view.subscription.session.uid, _CHECK_WORK)
            self.reads.last_seen(now, view.peer, partial(self._last_seen_read, view))

    def _last_seen_read(self, view: View, now: int, stored: LastSeen | None) -> None:
        """Make a direct chat's row with the later of the stored last seen and the router's time.
        Show no time (0) if the peer hides it or is online. If the read failed (None), also check
        again later."""
        if view.is_over:
            return
        person = self.people.by_uid[view.peer]
        seconds = 0
        if stored is None:
            self._mark_stale(now, view)
        elif not (stored.is_hidden or person.is_online):
            seconds = stored.seconds
            if person.left_at is not None:
                seconds = max(seconds, (person.left_at + self.wall_offset_ms) // 1_000)
        self._offer_row(now, view, view.peer_row(person.is_online, seconds))

    # ---- watchers ----------------------------------------------------------------------------

    def _attach(self, now: int, view: View) -> None:
        """Let a permitted view watch its peer, or join the shared state of its group."""
        self._detach(view)
        view.is_allowed = True
        view.is_new = True
        if view.peer:
            self._watch(now, view.peer, view)
            return
        group = self._groups.get(view.channel)
        if group is None:
            group = self._groups[view.channel] = Group(view.channel)
        group.views[view] = None
        view.group = group

    def _detach(self, view: View) -> None:
        """Stop a view from watching its peer or its group, or remove it from the views without
        permission. Drop a group that has no views left."""
        group = view.group
        if group is not None:
            del group.views[view]
            group.waiting.pop(view, None)
            if not group.views:
                del self._groups[group.channel]
                self._remove_members(group, list(group.members))
        elif view.is_allowed:
            self._unwatch(view.peer, view)
        elif view.channel in self._hidden:
            self._hidden[view.channel].pop(view, None)
            if not self._hidden[view.channel]:
                del self._hidden[view.channel]
        view.is_allowed = False
        view.group = None
        view.changes = None

    def _watch(self, now: int, uid: str, watcher: View | Group) -> None:
        """Let a view or a group hear when a user comes or leaves. The user's first watcher makes
        the gateway ask a router about the user."""
        if uid not in self._watchers:
            self._watchers[uid] = {}
            self.people.add(now, uid)
        self._watchers[uid][watcher] = None

    def _unwatch(self, uid: str, watcher: View | Group) -> None:
        """Remove a view or a group from a user's watchers. After the last one, stop asking the
        router about the user."""
        del self._watchers[uid][watcher]
        if not self._watchers[uid]:
            del self._watchers[uid]
            self.people.drop(uid)

    def _person_changed(self, now: int, person: Person) -> None:
        """Update the views and groups that watch a user whose online state is new or has
        changed."""
        for watcher in self._watchers[person.uid]:
            if isinstance(watcher, Group):
                self._show_member(now, watcher, person.uid, person.is_online)
                if person.uid in watcher.unknown:
                    watcher.unknown.remove(person.uid)
                    self._end_group_checks(now, watcher)
            elif watcher.awaits_peer:
                self._check_peer(now, watcher)
            else:
                self._mark_stale(now, watcher)

    # ---- groups ------------------------------------------------------------------------------

    def _read_members_soon(self, now: int, group: Group) -> None:
        """Schedule a read of a group's members if views wait for one and no read runs."""
        if group.waiting and not group.is_reading:
            group.is_reading = True
            self._wheel.add(now, self._read_members, group)

    def _read_members(self, now: int, group: Group) -> None:
        """Read a group's members for the waiting views. If they are known, read only one member, to
        get their version. A channel type without a member list needs no read."""
        group.read_for, group.waiting = list(group.waiting), {}
        if not group.views:
            return
        if group.channel[0] not in MEMBER_TYPES:
            self._take_members(now, group, MembersPage(0, 0, [], False))
        else:
            self._ask_members(now, group, WATCHED_MEMBERS_MAX if group.version is None else 1)

    def _ask_members(self, now: int, group: Group, limit: int) -> None:
        """Ask the group's partition for its first `limit` members, with their version and their
        number."""
        kind, name = members_channel(group.channel[0], group.channel[1])
        query = MembersQuery(kind, name, limit=limit, may_be_short=True)
        deadline_ms = limits.READ_DEADLINE_MS
        self._requests.send(now, query, deadline_ms, self._members_read, (group, limit), True)

    def _members_read(
        self, now: int, asked: tuple[Group, int], page: MembersPage | ApiProblem
    ) -> None:
        """Continue the group's checks with a page of members, or retry them after a failure.
        `asked` has the group and the query's limit. If a short read shows that the members have
        changed, first get the full list."""
        group, limit = asked
        if not group.views:
            return
        if not isinstance(page, MembersPage):
            for view in self._end_read(now, group):
                self._retry_check(now, view)
        elif group.version == (page.version, page.count):
            self._end_group_checks(now, group)
        elif limit < WATCHED_MEMBERS_MAX:
            self._ask_members(now, group, WATCHED_MEMBERS_MAX)
        else:
            self._take_members(now, group, page)

    def _take_members(self, now: int, group: Group, page: MembersPage) -> None:
        """Replace a group's members, and watch the new ones, as far as WATCHED_MAX allows. If the
        list becomes complete or incomplete, each view needs a full row. The first waiting view's
        user pays for the new members."""
        capacity = max(0, WATCHED_MAX - self.size + len(group.members))
        members = dict.fromkeys(
            [*named_in(group.channel[0], group.channel[1]), *page.uids[:capacity]]
        )
        has_more = page.more or len(page.uids) > capacity
        if has_more != group.has_more:
            for view in group.views:
                view.changes = None
                self._mark_stale(now, view)
        group.version, group.has_more = (page.version, page.count), has_more
        gone = [uid for uid in group.members if uid not in members]
        for uid in gone:
            self._show_member(now, group, uid, False)
        self._remove_members(group, gone)
        added = [uid for uid in members if uid not in group.members]
        for uid in added:
            group.members[uid] = None
            self._watch(now, uid, group)
            person = self.people.by_uid[uid]
            self._show_member(now, group, uid, person.is_online)
            if not person.is_known:
                group.unknown.add(uid)
        self.size += len(added)
        for view in group.read_for[:1]:
            self._budgets.charge(now, view.subscription.session.uid, len(added) * ROW_WORK)
        self._end_group_checks(now, group)

    def _remove_members(self, group: Group, uids: list[str]) -> None:
        """Remove members from a group, and stop watching them for it."""
        for uid in uids:
            del group.members[uid]
            group.unknown.discard(uid)
            self._unwatch(uid, group)
        self.size -= len(uids)

    def _show_member(self, now: int, group: Group, uid: str, is_online: bool) -> None:
        """Record a member's online state, and mark the group's views as stale if it has changed."""
        if is_online == (uid in group.online):
            return
        if is_online:
            group.online.add(uid)
        else:
            group.online.remove(uid)
        for view in group.views:
            # A view without a row still gets all members from its first check.
            if view.told is not None and uid != view.subscription.session.uid:
                view.note(uid, not is_online)
                self._mark_stale(now, view)

    def _end_group_checks(self, now: int, group: Group) -> None:
        """Continue the checks that wait for a group, once each member's online state is known."""
        if not group.unknown:
            for view in self._end_read(now, group):
                self._ask_for_blockers(now, view, group)

    def _ask_for_blockers(self, now: int, view: View, group: Group) -> None:
        """Begin a group's row, and read whether the members that it shows have blocked the
        watcher."""
        watcher, blockers = view.subscription.session.uid, view.blockers
        assert blockers is not None
        asked = blockers.begin(view.group_row(group), group.online)
        self._budgets.charge(now, watcher, len(asked) * ROW_WORK)
        check = view, blockers.check
        for uid in asked:
            self.reads.block(now, uid, watcher, partial(self._blocker_read, check, uid))
        if asked:
            self._wheel.add(now + BLOCKS_WAIT_MS, self._end_wait_for_blockers, check)
        else:
            self._end_wait_for_blockers(now, check)

    def _blocker_read(
        self, check: tuple[View, int], uid: str, now: int, has_blocked: bool | None
    ) -> None:
        """Record whether the member `uid` has blocked the view's user, and finish the row after the
        last answer. `check` has the view and the number of the check that asked. A failed (None) or
        late read makes the view stale."""
        view, number = check
        if view.is_over or view.blockers is None:
            return
        view.blockers.take(number, uid, has_blocked)
        if has_blocked is None or number != view.blockers.check:
            self._mark_stale(now, view)
        if not view.blockers.open_count:
            self._end_wait_for_blockers(now, check)

    def _end_wait_for_blockers(self, now: int, check: tuple[View, int]) -> None:
        """Finish a group's row, when all blocks are read or BLOCKS_WAIT_MS has passed. `check` has
        the view and the check's number; do nothing if that check has ended."""
        view, number = check
        if not view.is_over and view.blockers is not None and number == view.blockers.check:
            self._offer_row(now, view, view.blockers.finish())

    def _end_read(self, now: int, group: Group) -> list[View]:
        """End a read of a group's members. Return the views that have waited for it, and plan the
        next read for views that came meanwhile."""
        views = [view for view in group.read_for if not view.is_over]
        group.read_for, group.is_reading = [], False
        self._read_members_soon(now, group)
        return views
