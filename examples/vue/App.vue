<script setup>
import { Rivulet } from "@rivulet/sdk";
import { onMounted, onUnmounted, ref } from "vue";

// One for the whole app. Keep it out of ref() and reactive(), whose proxies cannot reach private fields.
// Without patienceMs, a small file comes from the origin before a peer connects.
const rivulet = new Rivulet({ signal: "ws://localhost:8787", manifest: "/rivulet.json", patienceMs: 3000 });
const picture = ref();
const percent = ref(0);

rivulet.on("stats", ({ offloadRatio }) => {
  percent.value = Math.round(100 * offloadRatio);
});
onMounted(async () => {
  const response = await rivulet.fetch("/alps.jpg");
  picture.value = URL.createObjectURL(await response.blob());
});
onUnmounted(() => {
  URL.revokeObjectURL(picture.value);
  rivulet.destroy();
});
</script>

<template>
  <img :src="picture" alt="Mountains at dawn" width="100%">
  <p>{{ percent }} % came from other viewers.</p>
</template>
