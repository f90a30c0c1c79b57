"""The refusals of a user's own erasure. test_own_account.py has the erasure in a real cluster."""

from helpers.clients.me_rig import ALL_FEATURES, MeRig, outcome

from zmqim.http_api.account import rates


def test_users_need_the_feature():
    rig = MeRig()
    assert outcome(rig.call(rig.log_in("ann"), "/user/erase")) == (403, "feature_off")


def test_an_erasure_is_no_way_out_of_a_send_ban():
    rig = MeRig(ALL_FEATURES)
    rig.done("/user/send_ban", uid="eve", send_ban=1)
    assert outcome(rig.call(rig.log_in("eve"), "/user/erase")) == (403, "banned")


def test_the_login_ends_with_the_answer_and_a_uid_cannot_erase_itself_again_and_again(monkeypatch):
    monkeypatch.setattr(rates, "ERASURES_PER_DAY_MAX", 1)
    rig = MeRig(ALL_FEATURES)
    eve = rig.log_in("eve")
    assert outcome(rig.call(eve, "/user/erase")) == 200
    assert outcome(rig.call(eve)) == (401, "no_access_token")
    assert outcome(rig.call(rig.log_in("eve"), "/user/erase")) == (429, "too_many_requests")
