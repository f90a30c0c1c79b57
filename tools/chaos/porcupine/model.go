package main

import (
	"fmt"
	"sort"
	"strings"

	"github.com/anishathalye/porcupine"
)

// An operation is a request with its response. tools/chaos/porcupine/history.py explains the fields.
type operation struct {
	Kind     string
	Name     string
	Began    int64
	Ended    int64
	Known    bool
	Ok       bool
	Sequence int
	Names    []string
	More     bool

	pagesBefore int // of a send: how many pages show the channel's end before this message
}

// A state is that of one channel, one user or one group.
type state struct {
	last    *message
	token   string
	banned  bool
	members string // sorted, with spaces between them
	changed int64  // the latest beginning of a change that took effect
	pages   int    // how many pages have shown the channel's end
}

// A message links to the one before, so all states of a channel share their older messages.
type message struct {
	name     string
	sequence int
	before   *message
}

var noMessage = &message{}

var model = porcupine.Model{
	Init: func() any { return state{last: noMessage} },
	Step: func(before, input, _ any) (bool, any) {
		return step(before.(state), input.(operation))
	},
	Equal:             func(a, b any) bool { return equal(a.(state), b.(state)) },
	DescribeOperation: func(input, _ any) string { return input.(operation).String() },
	DescribeState:     func(s any) string { return s.(state).String() },
}

// step returns whether the guarantees allow the response in this state, and the next state.
func step(s state, op operation) (bool, state) {
	switch op.Kind {
	case "send": // P2: the next sequence number. P3: all retries together store one message.
		s.last = &message{op.Name, s.last.sequence + 1, s.last}
		// A page without this message fits no later state. Failing now only shortens the search.
		return !op.Known || (op.Sequence == s.last.sequence && s.pages >= op.pagesBefore), s
	case "page": // P1, P2: no message is lost or changed.
		if !op.More {
			s.pages++
		}
		return hasPage(s.last, op), s
	case "read":
		return s.members == sorted(op.Names), s
	case "log_in":
		return op.Ok == (s.token == op.Name && !s.banned), s
	}
	// P16: after its end, a change cannot take effect after a later change.
	if !op.Known && op.Ended < s.changed {
		return true, s
	}
	if op.Began > s.changed {
		s.changed = op.Began
	}
	ok, after := change(s, op)
	return !op.Known || op.Ok == ok, after
}

// change returns whether a change of a user or a group succeeds, and the next state.
func change(s state, op operation) (bool, state) {
	switch op.Kind {
	case "set_token":
		if s.banned {
			return false, s
		}
		s.token = op.Name
	case "log_out":
		s.token = ""
	case "ban", "lift_ban":
		s.banned = op.Kind == "ban"
	case "add":
		s.members = sorted(append(without(s.members, op.Name), op.Name))
	case "remove":
		s.members = sorted(without(s.members, op.Name))
	case "reset":
		s.members = sorted(strings.Fields(op.Name))
	default:
		panic("unknown kind of operation: " + op.Kind)
	}
	return true, s
}

// hasPage returns whether the channel has the page's messages, and further ones only with `More`.
func hasPage(last *message, page operation) bool {
	end := page.Sequence + len(page.Names) - 1
	if page.More != (last.sequence > end) {
		return false
	}
	for last.sequence > end {
		last = last.before
	}
	for i := len(page.Names) - 1; i >= 0; i, last = i-1, last.before {
		if last.sequence != page.Sequence+i || last.name != page.Names[i] {
			return false
		}
	}
	return true
}

func equal(a, b state) bool {
	for ; a.last != b.last; a.last, b.last = a.last.before, b.last.before {
		if a.last.sequence != b.last.sequence || a.last.name != b.last.name {
			return false
		}
	}
	return a == b
}

func without(members, member string) (rest []string) {
	for one := range strings.FieldsSeq(members) {
		if one != member {
			rest = append(rest, one)
		}
	}
	return rest
}

func sorted(names []string) string {
	names = append([]string(nil), names...)
	sort.Strings(names)
	return strings.Join(names, " ")
}

func (op operation) String() string {
	switch {
	case !op.Known:
		return fmt.Sprintf("%s(%s) -> unknown", op.Kind, op.Name)
	case op.Kind == "send":
		return fmt.Sprintf("send(%s) -> %d", op.Name, op.Sequence)
	case op.Kind == "page" && len(op.Names) > 0:
		end, last := op.Sequence+len(op.Names)-1, op.Names[len(op.Names)-1]
		return fmt.Sprintf("page(from %d) -> up to %d (%s)", op.Sequence, end, last)
	case op.Kind == "page":
		return fmt.Sprintf("page(from %d) -> empty", op.Sequence)
	case op.Kind == "read":
		return fmt.Sprintf("read() -> %v", op.Names)
	}
	return fmt.Sprintf("%s(%s) -> %t", op.Kind, op.Name, op.Ok)
}

func (s state) String() string {
	if s.last != noMessage {
		return fmt.Sprintf("%d messages, the last is %s", s.last.sequence, s.last.name)
	}
	return fmt.Sprintf("token %q, banned %t, members [%s]", s.token, s.banned, s.members)
}
