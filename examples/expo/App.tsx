import AsyncStorage from "@react-native-async-storage/async-storage";
import NetInfo from "@react-native-community/netinfo";
import { launchImageLibraryAsync } from "expo-image-picker";
import { useState } from "react";
import { AppState, Button, FlatList, Image, KeyboardAvoidingView } from "react-native";
import { StyleSheet, Text, TextInput, View } from "react-native";
import { SafeAreaProvider, SafeAreaView } from "react-native-safe-area-context";
import { type Channel, type Options, PERSON } from "zmqim";
import { offlineCopy } from "zmqim/offline";
import { appLifecycle, pickedFile } from "zmqim/phone";
import { ChatProvider, useChat, useConversation, useConversations } from "zmqim/react";
import { type MessageSnapshot, useFileAddress } from "zmqim/react";
import { useNotifications } from "./notifications";

const options: Options = {
  address: process.env.EXPO_PUBLIC_ADDRESS ?? "",
  uid: process.env.EXPO_PUBLIC_UID ?? "",
  token: () => process.env.EXPO_PUBLIC_TOKEN ?? "", // Your own login comes here.
  deviceFlag: 0,
  storage: AsyncStorage,
  offline: offlineCopy(AsyncStorage, { keepUnsent: true }),
  lifecycle: appLifecycle(AppState, NetInfo),
};

export default function App() {
  return (
    <ChatProvider {...options}>
      <SafeAreaProvider>
        <Screen />
      </SafeAreaProvider>
    </ChatProvider>
  );
}

function Screen() {
  const { state, problem } = useChat();
  const [channel, setChannel] = useState<Channel>();
  useNotifications(setChannel);
  return (
    <SafeAreaView style={styles.fill}>
      <Text style={styles.note}>{problem?.message ?? state}</Text>
      {channel && <Button title="All chats" onPress={() => setChannel(undefined)} />}
      {channel ? (
        <Talk key={`${channel.type} ${channel.id}`} channel={channel} />
      ) : (
        <List open={setChannel} />
      )}
    </SafeAreaView>
  );
}

function List({ open }: { open: (channel: Channel) => void }) {
  return (
    <FlatList
      data={useConversations()}
      ListHeaderComponent={
        <TextInput
          style={styles.row}
          placeholder="Chat with"
          autoCapitalize="none"
          onSubmitEditing={({ nativeEvent }) => open({ type: PERSON, id: nativeEvent.text })}
        />
      }
      renderItem={({ item }) => (
        <Text style={styles.row} numberOfLines={1} onPress={() => open(item)}>
          {item.title} {item.unread > 0 && `(${item.unread})`} {item.last?.text}
        </Text>
      )}
    />
  );
}

function Talk({ channel }: { channel: Channel }) {
  const talk = useConversation(channel, { markRead: true });
  const [text, setText] = useState("");
  if (!talk || talk.problem) return <Text>{talk?.problem?.message}</Text>;
  const send = () => {
    talk.live.send(text);
    setText("");
  };
  const sendPicture = async () => {
    const { assets } = await launchImageLibraryAsync();
    for (const asset of assets ?? []) talk.live.sendFile(pickedFile(asset));
  };
  return (
    <KeyboardAvoidingView style={styles.fill} behavior="padding">
      <FlatList
        inverted
        data={[...talk.messages].reverse()}
        renderItem={({ item }) => <Bubble message={item} />}
        onEndReached={() => talk.live.loadOlder()}
      />
      <View style={[styles.row, styles.across]}>
        <Button title="Picture" onPress={sendPicture} />
        <TextInput style={styles.fill} placeholder="Message" value={text} onChangeText={setText} />
        <Button title="Send" disabled={!text} onPress={send} />
      </View>
    </KeyboardAvoidingView>
  );
}

function Bubble({ message }: { message: MessageSnapshot }) {
  const url = message.file?.kind === "picture" ? message.file.url : "";
  const uri = useFileAddress(url, { thumbnail: true });
  const { isFromCopy } = useChat(); // A new key loads the picture again when the server is back.
  return (
    <View style={styles.row}>
      <Text style={styles.note}>
        {message.senderName} {message.state !== "sent" && (message.problem?.message ?? "sending")}
      </Text>
      {uri ? (
        <Image key={`${isFromCopy}`} style={styles.picture} source={{ uri }} resizeMode="contain" />
      ) : (
        <Text>{message.isDeleted ? "Recalled" : message.text || message.file?.name}</Text>
      )}
      {message.file?.caption ? <Text>{message.file.caption}</Text> : null}
    </View>
  );
}

const styles = StyleSheet.create({
  fill: { flex: 1 },
  row: { padding: 12 },
  across: { flexDirection: "row", gap: 8 },
  note: { color: "dimgray" },
  picture: { width: 240, height: 180 },
});
