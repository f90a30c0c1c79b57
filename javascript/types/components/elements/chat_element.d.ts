/** @import { Channel } from "../../message.js" */
/** @import { Context } from "../context.js" */
/** @import { Place } from "../views/inbox_view.js" */
/**
 * The people whom `findPeople` has found.
 * @typedef {{uid: string, name?: string}[]} Found
 */
/**
 * The list of conversations, and the open conversation. Below a width of 720 px, it shows one at a
 * time. Only this element has the search, the profile, and the buttons that create and manage
 * groups. The search in messages needs `[search]` in the topology.
 *
 * A right click or a long press on a conversation offers "Mark as unread", and so do its settings.
 * @slot account - Replaces the user's name above the list.
 * @slot footer - Below the list.
 * @csspart list - The side with the list of conversations.
 * @csspart account - The user's name and avatar above the list.
 * @csspart row - Each conversation in the list.
 */
export class ChatElement extends TalkElement {
    static builtInTexts: {
        conversations: string[];
        newChat: string[];
        writeTo: string[];
        markUnread: string[];
        markRead: string[];
        you: string[];
        says: string[];
        chooseChat: string[];
        noChats: string[];
        logOut: string[];
        logOutSure: string[];
        hideLastSeen: string[];
        changeName: string[];
        shownName: string[];
        roleOf: string[];
        rename: string[];
        leave: string[];
        leaveSure: string[];
        disband: string[];
        disbandSure: string[];
        left: string[];
        chooseAvatar: string[];
        removeAvatar: string[];
        avatarRefused: string[];
        search: string[];
        hits: string[];
        noHits: string[];
        moreHits: string[];
        incomplete: string[];
        noSearch: string[];
        searchOffline: string[];
        who: string[];
        peopleHint: string[];
        personHint: string[];
        onlyOnePerson: string[];
        unknownName: string[];
        groupName: string[];
        start: string[];
        add: string[];
        knownPeople: string[];
        unclearName: string[];
        wrongName: string[];
        invite: string[];
        links: string[];
        noLinks: string[];
        newLink: string[];
        create: string[];
        usesMax: string[];
        usesMaxHint: string[];
        linkSeconds: string[];
        always: string[];
        needsApproval: string[];
        uses: string[];
        usesOf: string[];
        until: string[];
        withApproval: string[];
        copyLink: string[];
        linkCopied: string[];
        revoke: string[];
        noRequests: string[];
        accept: string[];
        decline: string[];
        memberCount: string[];
        join: string[];
        askToJoin: string[];
        withdrawRequest: string[];
        withdrawn: string[];
        rules: string[];
        right_send: string[];
        right_add: string[];
        right_pin: string[];
        right_mentionAll: string[];
        onlyAdmins: string[];
        hideHistory: string[];
        slowMode: string[];
        measuresOf: string[];
        unmute: string[];
        muteSeconds: string[];
        mutedUntil: string[];
        expel: string[];
        expelSure: string[];
        recallAll: string[];
        myReports: string[];
        noReports: string[];
        aGroup: string[];
        answerOfGroup: string[];
        action_taken: string[];
        dismissed: string[];
        exportData: string[];
        eraseAccount: string[];
        eraseSure: string[];
        erased: string[];
        back: string[];
        messages: string[];
        writeHere: string[];
        everybody: string[];
        atAll: string[];
        send: string[];
        addMembers: string[];
        noMessages: string[];
        today: string[];
        yesterday: string[];
        newMessages: string[];
        toNewest: string[];
        firstUnread: string[];
        whoReacted: string[];
        noReactions: string[];
        moreReactions: string[];
        previousPicture: string[];
        nextPicture: string[];
        answers: string[];
        unread: string[];
        typing: string[];
        otherType: string[];
        deleted: string[];
        created: string[];
        added: string[];
        sending: string[];
        sent: string[];
        failed: string[];
        retry: string[];
        discard: string[];
        writing: string[];
        stopAnswer: string[];
        stoppedBySelf: string[];
        stoppedBy: string[];
        sources: string[];
        interrupted: string[];
        lost: string[];
        noListener: string[];
        noSecureListener: string[];
        noSocket: string[];
        loginRefused: string[];
        connecting: string[];
        unreachable: string[];
        unavailable: string[];
        reconnect: string[];
        notMember: string[];
        again: string[];
        unconfirmed: string[];
        elsewhere: string[];
        banned: string[];
        self: string[];
        system: string[];
        online: string[];
        membersOnline: string[];
        seenToday: string[];
        seen: string[];
        actions: string[];
        reply: string[];
        copyText: string[];
        copiedText: string[];
        notCopied: string[];
        forward: string[];
        forwarded: string[];
        forwardTo: string[];
        forwardedMark: string[];
        replyTo: string[];
        earlier: string[];
        gone: string[];
        edit: string[];
        editing: string[];
        edited: string[];
        recall: string[];
        recalled: string[];
        pin: string[];
        unpin: string[];
        pinned: string[];
        pinOf: string[];
        read: string[];
        readBy: string[];
        notRead: string[];
        details: string[];
        notify: string[];
        all: string[];
        mentions: string[];
        none: string[];
        muted: string[];
        mentioned: string[];
        keepOnTop: string[];
        block: string[];
        blockNow: string[];
        unblock: string[];
        youBlocked: string[];
        deletedAccount: string[];
        accountGone: string[];
        onlyAdminsWrite: string[];
        owner: string[];
        admin: string[];
        member: string[];
        remove: string[];
        moreMembers: string[];
        deleteChat: string[];
        deleteChatSure: string[];
        disbanded: string[];
        lastOwner: string[];
        addPicture: string[];
        addFile: string[];
        dropHere: string[];
        filesToSend: string[];
        tooManyFiles: string[];
        addCaption: string[];
        zoom: string[];
        picture: string[];
        record: string[];
        recording: string[];
        voiceNote: string[];
        play: string[];
        pause: string[];
        position: string[];
        speed: string[];
        dropNote: string[];
        emptyNote: string[];
        microphoneDenied: string[];
        microphoneNeedsHttps: string[];
        noMicrophone: string[];
        audio: string[];
        video: string[];
        file: string[];
        pictureOf: string[];
        download: string[];
        uploading: string[];
        cancelUpload: string[];
        fileGone: string[];
        onlyPictures: string[];
        refused_file_lost: string[];
        notLoaded: string[];
        emoji: string[];
        moreEmoji: string[];
        emoji_faces: string[];
        emoji_people: string[];
        emoji_nature: string[];
        emoji_food: string[];
        emoji_leisure: string[];
        emoji_travel: string[];
        emoji_objects: string[];
        emoji_symbols: string[];
        skinTone: string[];
        searchEmoji: string[];
        noEmoji: string[];
        people: string[];
        cancel: string[];
        change: string[];
        close: string[];
        refused3: string[];
        refused4: string[];
        refused5: string[];
        refused11: string[];
        refused13: string[];
        refused19: string[];
        refused24: string[];
        refused25: string[];
        refused_user_deleted: string[];
        refused_unknown_user: string[];
        refusedLimit: string[];
        refused_limit_reached: string[];
        refused_forbidden_word: string[];
        refusedSize: string[];
        refused_file_too_large: string[];
        refused_proxy_limit: string[];
        refused_quota_exceeded: string[];
        refused_store_full: string[];
        refused_files_off: string[];
        refused_unavailable: string[];
        refused_unreachable: string[];
        refused_upload_too_slow: string[];
        refused_cancelled: string[];
        refused_unreadable: string[];
        refused_file_not_found: string[];
        refused_not_a_picture: string[];
        refused_location_not_removed: string[];
        refused_channel_not_accessible: string[];
        thread: string[];
        replyInThread: string[];
        inThread: string[];
        closeThread: string[];
        oneReply: string[];
        replies: string[];
        repliesTitle: string[];
        noReplies: string[];
        newReplies: string[];
        unsentReply: string[];
        noRoot: string[];
        follow: string[];
        unfollow: string[];
        followedThreads: string[];
        unreadThreads: string[];
        noThreads: string[];
        readThreads: string[];
        closeThreads: string[];
        refused64: string[];
        requests: string[];
        asked: string[];
        declined: string[];
        somebodyAsks: string[];
        refused_link_not_found: string[];
        refused_cannot_join: string[];
        refused_group_full: string[];
        refused_role_too_low: string[];
        off: string[];
        mute: string[];
        youAreMuted: string[];
        report: string[];
        report_message: string[];
        report_user: string[];
        report_group: string[];
        reason: string[];
        reason_spam: string[];
        reason_harassment: string[];
        reason_inappropriate: string[];
        reason_illegal: string[];
        reason_other: string[];
        reason_words: string[];
        comment: string[];
        reported: string[];
        reports: string[];
        outcome_: string[];
        outcome_action_taken: string[];
        outcome_dismissed: string[];
        outcome_user_erased: string[];
        reportResolved: string[];
        refused_too_many_requests: string[];
    };
    /**
     * Your own search for people. Without it, "New chat" offers the people whom the user knows, and
     * accepts any typed uid. With it, the user chooses among the known people and your results.
     * If the chosen person's profile has no name, this tab shows the name from your result.
     * @type {((words: string) => Promise<Found> | Found) | undefined}
     */
    findPeople: ((words: string) => Promise<Found> | Found) | undefined;
    /**
     * Returns the address of an invite link. That page calls `join(code)`. Without this function,
     * admins can answer requests to join, but cannot create links.
     * @type {((code: string) => string) | undefined}
     */
    inviteAddress: ((code: string) => string) | undefined;
    /**
     * Adds "Log out" to the user's profile. On a click, the element removes the offline copy, the
     * drafts and the unsent messages. It then calls this function, and closes its client
     * within 2 s. Let the function call `chat.logOut()`, which ends the login on the server.
     * @type {(() => unknown) | undefined}
     */
    logOut: (() => unknown) | undefined;
    /**
     * @protected
     * @param {Context} ui
     * @param {Place | null} [place]
     */
    protected createView(ui: Context, place?: Place | null): InboxView;
    /** True while the element shows the list or the conversation, but not both. */
    get isNarrow(): boolean;
    /**
     * Show a conversation, or with null the list. `thread` and `message` are sequence numbers.
     * @param {Channel | null} channel
     * @param {{thread?: number, message?: number, focus?: boolean}} [options]
     */
    open(channel: Channel | null, options?: {
        thread?: number;
        message?: number;
        focus?: boolean;
    }): Promise<void>;
    /**
     * Show the group of an invite link, and let the user join it.
     * @param {string} code
     */
    join(code: string): Promise<void>;
    #private;
}
/**
 * The people whom `findPeople` has found.
 */
export type Found = {
    uid: string;
    name?: string;
}[];
import { TalkElement } from "./talk_element.js";
import type { Context } from "../context.js";
import type { Place } from "../views/inbox_view.js";
import { InboxView } from "../views/inbox_view.js";
import type { Channel } from "../../message.js";
