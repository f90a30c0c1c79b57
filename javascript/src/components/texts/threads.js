// The texts of threads, in English and Chinese.

export const THREAD_TEXTS = {
  thread: ["Thread", "话题"],
  replyInThread: ["Reply in thread", "在话题中回复"],
  inThread: ["In a thread", "来自话题"],
  closeThread: ["Back to the conversation", "返回会话"],
  oneReply: ["1 reply", "1 条回复"],
  replies: ["{count} replies", "{count} 条回复"],
  repliesTitle: ["Replies", "回复"],
  noReplies: ["No replies yet", "还没有回复"],
  newReplies: ["New", "新回复"],
  unsentReply: ["Not sent", "未发送"],
  noRoot: ["The first message is not available.", "无法查看原消息。"],
  follow: ["Follow", "关注"],
  unfollow: ["Unfollow", "取消关注"],
  followedThreads: ["Your threads", "关注的话题"],
  unreadThreads: ["Unread threads: {count}", "{count} 个话题有新回复"],
  noThreads: ["None of your threads has a reply.", "您关注的话题还没有回复。"],
  readThreads: ["Mark all as read", "全部标为已读"],
  closeThreads: ["Close", "关闭"],
  refused64: ["the first message of this thread is not available", "此话题的原消息已不可用"],
};
