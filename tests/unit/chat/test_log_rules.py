"""Each rule that depends on the log version has a name, and keeps the version that it came with."""

import ast
import re
from dataclasses import fields

import pytest
from helpers.cores.chat_partition import Partition
from helpers.repository import ROOT

from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.log_rules import LogRules, rules_of
from zmqim.releases import CURRENT, V0_5, V0_6

# Stored logs depend on these numbers. Never move a released flag to another log version.
FLAGS_BY_LOG_VERSION = {
    3: """
        channels_have_change_feeds conversations_can_park friends_only_is_enforced
        joins_keep_bound_commands lifted_send_bans_are_counted markers_omit_hashes
        partitions_store_log_version session_endings_are_counted unnamed_channel_types_exist
        visitors_get_earlier_commands
    """,
    4: """
        change_under_way_has_code emoji_spellings_are_one_reaction hidden_history_rejects_changes
        mentions_are_stored
    """,
    5: """
        addressees_can_reject_senders dead_channels_are_found empty_groups_end
        erased_messages_are_located erasures_send_event events_carry_change_details
        file_sweeps_use_leader_time group_creators_are_stored leaders_rewind_clocks
        logouts_use_leader_time successions_are_stored thumbnails_count_as_usage
    """,
    6: """
        audit_log_is_indexed banned_heirs_come_last devices_can_show_threads entries_send_sync_hints
        erasures_delete_abusers_reports erasures_delete_profile_first erasures_find_allow_lists
        erasures_remove_reactions_in_steps expulsions_recall_reactions expulsions_reset_one_feed
        first_contacts_are_counted groups_store_read_receipts links_remember_users
        messages_can_be_replies muted_heirs_come_last newcomers_are_indexed operator_reviews_reports
        own_erasure_keeps_sanctions redundant_sanctions_say_unchanged
        reporters_have_reserved_capacity reports_keep_files_as_evidence reused_uids_get_new_reports
        word_reports_count_separately
    """,
    7: """
        direct_chats_follow_all_threads edits_free_unused_files gone_messages_are_noted
        links_need_moderating_creator threads_outlive_roots
    """,
    8: """
        allow_lists_forget_erased_users dropped_conversations_are_noted edits_delete_listed_files
        edits_move_mentions ended_groups_announce_clear ended_groups_reset_conversations
        erasures_find_deny_lists gone_notes_are_swept group_profiles_store_authors
        invited_members_are_noted join_bans_store_log_index leader_hides_change_details
        leader_hides_stream_events leader_hides_thread_summaries memberships_store_join_time
        read_marks_name_stream_ends replies_can_mention_all roles_list_banned_heirs
        routers_can_query_recipients streams_end_with_expired_message
    """,
    9: "late_logouts_keep_their_time plans_can_be_large",
}
FLAGS = {one.name for one in fields(LogRules)} - {"log_version"}

UPGRADE_CODE = {
    "chat/features/partition/rows.py": {"_known"},  # It rejects the data of a later release.
    "storage/requests/rule_gate.py": {
        "raise_due",
        "admits",
        "_assure_previous",
        "_waits_for_operator",
        "_reach",
    },
}
"""The functions that compare a log version with a release in order to raise it or to reject it."""
LOG_VERSION = re.compile(r"log_version|version\.number|version_in\(|(LOG|RULES)_VERSION")
FIXED = re.compile(r"-?\d+|[A-Z][A-Z0-9_]*(\.log_version)?")
"""A number, a constant, or the log version of a release."""


def comparing_functions(source):
    """Return the names of the functions that compare a log version with a fixed value."""
    tree = ast.parse(source)
    functions = [
        one for one in ast.walk(tree) if isinstance(one, ast.FunctionDef | ast.AsyncFunctionDef)
    ]
    others = [
        one for one in tree.body if not isinstance(one, ast.ClassDef) and one not in functions
    ]
    found = {one.name for one in functions if compares(one)}
    return found | {"<module>" for one in others if compares(one)}


def compares(scope):
    nodes = list(ast.walk(scope))
    aliases = {name for node in nodes for name, value in assigned(node) if is_log_version(value)}
    for node in nodes:
        if isinstance(node, ast.Compare):
            sides = [node.left, *node.comparators]
            has_version = any(is_log_version(one) or ast.unparse(one) in aliases for one in sides)
            if has_version and any(is_fixed(one) for one in sides):
                return True
    return False


def assigned(node):
    """Return the pairs of a name and its value that a node assigns."""
    if isinstance(node, ast.NamedExpr):
        return [(node.target.id, node.value)]
    if not isinstance(node, ast.Assign):
        return []
    target, value = node.targets[0], node.value
    if isinstance(target, ast.Tuple) and isinstance(value, ast.Tuple):
        return zip(map(ast.unparse, target.elts), value.elts, strict=False)
    return [(ast.unparse(target), value)]


def is_log_version(node):
    return bool(LOG_VERSION.search(ast.unparse(node)))


def is_fixed(node):
    if isinstance(node, ast.Tuple):
        return any(is_fixed(one) for one in node.elts)
    return bool(FIXED.fullmatch(ast.unparse(node)))


@pytest.fixture(scope="module")
def sources():
    package = ROOT / "zmqim"
    return {str(one.relative_to(package)): one.read_text() for one in package.rglob("*.py")}


@pytest.mark.parametrize("log_version", range(CURRENT.log_version + 2))
def test_each_flag_holds_from_its_log_version_on(log_version):
    rules = rules_of(log_version)
    begun = [names for since, names in FLAGS_BY_LOG_VERSION.items() if since <= log_version]
    assert {name for name in FLAGS if getattr(rules, name)} == set(" ".join(begun).split())
    assert rules.log_version == log_version


def test_the_rules_follow_the_version_of_a_partition():
    partition = Partition()
    assert partition.state.version.rules is rules_of(0)
    partition.apply(RaiseVersion(V0_6.log_version))
    assert partition.state.version.rules is rules_of(V0_6.log_version)
    assert partition.state.reopened().version.rules is rules_of(V0_6.log_version)
    partition.state.version.number = V0_5.log_version
    assert partition.state.version.rules is rules_of(V0_5.log_version)


def test_some_code_reads_each_flag(sources):
    others = "".join(text for name, text in sources.items() if name != "chat/log_rules.py")
    assert FLAGS - set(re.findall(r"\.(\w+)", others)) == set()


def test_no_other_code_compares_a_log_version_with_a_release_or_a_number(sources):
    found = {
        name: functions
        for name, text in sources.items()
        if name != "chat/log_rules.py" and LOG_VERSION.search(text)
        if (functions := comparing_functions(text))
    }
    assert found == UPGRADE_CODE, "add a flag to LogRules in zmqim/chat/log_rules.py, and read it"


@pytest.mark.parametrize(
    "body",
    [
        "return state.version.number >= V0_6.log_version",
        "return 6 <= state.version.number",
        "return state.version.rules.log_version in (3, 4)",
        "return self._version.number < CHANGES_VERSION",
        "return number < V0_8.log_version",
        "raft, version = replica.raft, replica.state.version.number; return version > 4",
    ],
)
def test_the_search_finds_a_comparison(body):
    assert comparing_functions(f"def rule(): {body}") == {"rule"}
